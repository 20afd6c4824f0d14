import { isJsonObject, isLimitError, type JsonValue, parseJson } from "@mqb/json";
import { fromText, InvalidLine, type LineFormat } from "../line-format.ts";

export function jsonFormat(): LineFormat {
  return { write: fromText(parse) };
}

function parse(line: string): string {
  let value: JsonValue;
  try {
    // Of two values with one key, a later step would keep only the last.
    value = parseJson(Buffer.from(line), { duplicateKeys: "reject" });
  } catch (cause) {
    if (isLimitError(cause)) throw cause;
    throw new InvalidLine("cannot be read as JSON", "it must be one JSON object with unique keys", { cause });
  }
  if (isJsonObject(value)) return line.trim();
  throw new InvalidLine("is JSON, but not an object", "read other JSON with parseJson() in edit's compute");
}
