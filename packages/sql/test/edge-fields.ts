import { compileFields } from "@mqb/json";
import type { BulkWriter, Encoder, Kind } from "../src/contract/statements.ts";

const STRINGS = [
  "",
  "a",
  "NULL",
  "é🚀",
  "it's",
  'a"b',
  "\\N",
  "\\.",
  "a\tb\nc\r",
  "\0",
  "{1,2}",
  " 1.50 ",
  "00ff",
  "x".repeat(3000),
];
const NUMBERS = ["0", "-0", "-12", "1.0", "1.5", "1E2", "18446744073709551615", "9".repeat(21), "9".repeat(70)];

/** JSON values at the limits of what a writer may copy without encoding. */
export const EDGE_FIELDS = [
  ...STRINGS.map((text) => JSON.stringify(text)),
  '"\\ud800"',
  ...NUMBERS,
  "true",
  "false",
  "[1, 2]",
  '{"a":\t1}',
];

/** Writes two rows that contain the field twice, as bytes and through the encoder. Returns the results or errors. */
export function copyAndEncode(
  field: string,
  encode: Encoder,
  begin: (onRun: (text: string) => void) => BulkWriter,
): Promise<unknown[]> {
  const bytes = Buffer.from(`{"a":${field}}`);
  const finder = compileFields([["a"]]);
  finder.find(bytes, 0, bytes.length);
  const found = [finder.kinds[0] as Kind, bytes, finder.starts[0]!, finder.ends[0]!] as const;
  const written = async (isCopied: boolean): Promise<string> => {
    const texts: string[] = [];
    const writer = begin((text) => texts.push(text));
    for (const value of [0, 1, 0, 1]) {
      if (isCopied) writer.field(value, ...found);
      else writer.bound(value, encode(...found));
    }
    await writer.execute(new AbortController().signal);
    return texts.join();
  };
  return Promise.all(
    [true, false].map((isCopied) => written(isCopied).catch((error) => error.code ?? Promise.reject(error))),
  );
}
