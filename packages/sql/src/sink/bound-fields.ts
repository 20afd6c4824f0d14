/** Notices a wrong name among the fields that an `insert_query` binds, which would otherwise be stored as NULL. */
import { asBuffer, type OpenContext } from "@mqb/core/plugin";
import { isJsonArray, isJsonObject, type JsonValue, tryParse } from "@mqb/json";
import { FieldWatch, foldName, misspelledField, otherSpellings, templateReferences } from "@mqb/sdk/unstable";
import { parseStatement, type Statement } from "../statement/parse.ts";

const SUBJECT = "insert_query";

/** Fails the route at its start if the source describes its columns and lacks one that the statement binds. */
export function requireBoundColumns(query: string | null | undefined, context: OpenContext): void {
  if (query == null) return;
  FieldWatch.of(SUBJECT, parseStatement(query, SUBJECT).tokens.flatMap(templateReferences), context).close();
}

/**
 * Returns a check for a payload that lacks the field at `path`. It throws a permanent error if the payload has that field in
 * another spelling, unless the statement binds that one too.
 */
export function spellingCheck(path: readonly string[], { sources }: Statement): (payload: Uint8Array) => void {
  const bound = new Set(sources.flatMap((source) => (source.from === "payload" ? source.path : [])));
  const last = foldName(path.at(-1) ?? "");

  return (payload) => {
    // An optional field is often absent, so only a payload that may contain its name is parsed.
    const text = asBuffer(payload).toString();
    if (!text.toLowerCase().includes(last) && !text.includes("\\u")) return;

    let value: JsonValue | undefined = tryParse(payload);
    for (const [depth, name] of path.entries()) {
      if (value !== undefined && isJsonArray(value)) value = value[Number(name)];
      else if (value !== undefined && isJsonObject(value)) {
        const others = value.has(name) ? [] : otherSpellings(value.keys(), name);
        const other = others.find((spelling) => !bound.has(spelling));
        if (other !== undefined) throw misspelledField(SUBJECT, path.join("."), [...path.slice(0, depth), other]);
        value = value.get(name);
      }
    }
  };
}
