import { FieldKind, isLimitError, JsonIndex, ROOT_NODE } from "@mqb/json";
import { fromText, InvalidLine, type LineFormat } from "../line-format.ts";

export function jsonFormat(): LineFormat {
  const index = new JsonIndex();
  return { write: fromText((line) => parse(line, index)) };
}

function parse(line: string, index: JsonIndex): string {
  const bytes = Buffer.from(line);
  try {
    // Of two values with one key, a later step would keep only the last.
    index.read(bytes, 0, bytes.length, { duplicateKeys: "reject" });
  } catch (cause) {
    if (isLimitError(cause)) throw cause;
    throw new InvalidLine("cannot be read as JSON", "it must be one JSON object with unique keys", { cause });
  }
  if (index.kind(ROOT_NODE) === FieldKind.object) return line.trim();
  throw new InvalidLine("is JSON, but not an object", "read other JSON with parseJson() in edit's compute");
}
