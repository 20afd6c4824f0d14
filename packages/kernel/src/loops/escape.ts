/** The escape letter for each byte: 1 for `\u00XX`, 0 if the byte needs no escape. */
export const ESCAPES: Uint8Array = buildEscapes();

function buildEscapes(): Uint8Array {
  const table = new Uint8Array(256).fill(1, 0, 32);
  for (const [byte, letter] of [
    [8, "b"],
    [9, "t"],
    [10, "n"],
    [12, "f"],
    [13, "r"],
    [34, '"'],
    [92, "\\"],
  ] as const) {
    table[byte] = letter.charCodeAt(0);
  }
  return table;
}

const HEX = Buffer.from("0123456789abcdef");

/** Writes the JSON escape of `byte` (2 or 6 bytes) at `o` and returns the end position. */
export function writeEscape(memory: Uint8Array, o: number, byte: number, letter: number): number {
  memory[o] = 92;
  if (letter !== 1) {
    memory[o + 1] = letter;
    return o + 2;
  }
  memory[o + 1] = 117;
  memory[o + 2] = 48;
  memory[o + 3] = 48;
  memory[o + 4] = HEX[byte >> 4]!;
  memory[o + 5] = HEX[byte & 15]!;
  return o + 6;
}
