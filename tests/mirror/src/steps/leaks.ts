import { markerOf } from "./rows.ts";

/** A record of a topic, or a row or document of a target, as text. */
export interface Stored {
  readonly location: string;
  readonly text: string;
}

const EXCERPT_LENGTH = 60;

/** A text as it appears by itself, in hexadecimal, and at each of the three offsets within Base64. */
function spellings(text: string): string[] {
  const base64 = [0, 1, 2].map((skipped) => {
    const length = Math.floor((text.length - skipped) / 3) * 3;
    return btoa(text.slice(skipped, skipped + length));
  });
  const hex = Buffer.from(text).toString("hex");
  return [text, hex, hex.toUpperCase(), ...base64];
}

/** Returns a line for each of these columns of which a value is stored. */
export function findLeaks(columns: readonly string[], stored: readonly Stored[]): string[] {
  return columns.flatMap((column) => {
    for (const spelling of spellings(markerOf(column))) {
      const found = stored.find(({ text }) => text.includes(spelling));
      if (!found) continue;
      const start = Math.max(0, found.text.indexOf(spelling) - EXCERPT_LENGTH / 2);
      return `${column} is in ${found.location}: ${found.text.slice(start, start + EXCERPT_LENGTH)}`;
    }
    return [];
  });
}
