import { isUtf8 } from "node:buffer";
import { isJsonArray, isJsonObject, type JsonValue, parseJson } from "@mqb/json";
import { asBuffer, errors, type MessageBatch, parseTemplate, type Token } from "@mqb/sdk";

/** @throws A `config` error for a token that does not name a part of the message. */
export function checkToken(token: Token): Token {
  if (token.filter === undefined && ["payload", "metadata", "id", "body"].includes(token.source.from)) return token;
  const reason = "columns and lookup_query support only payload, metadata and message tokens, without filters";
  throw errors.INVALID_CONFIG({ target: "ClickHouse", reason });
}

/** Parses a value of `columns`: exactly one token, or else a literal. */
export function parseColumn(text: string): Token | string {
  const [first = "", ...rest] = parseTemplate(text, process.env);
  if (rest.length > 0) return text;
  return typeof first === "string" ? first : checkToken(first);
}

/** Returns a function that reads the values of tokens from one message. A missing value is `undefined`. */
export function tokenReader(
  batch: MessageBatch,
  index: number,
  target: string,
): (token: Token) => JsonValue | undefined {
  let payload: JsonValue | undefined;
  return ({ source }) => {
    if (source.from === "metadata") return batch.metadata(index).get(source.key);
    if (source.from === "id") return batch.id(index);
    const bytes = batch.payload(index);
    if (source.from === "payload") {
      payload ??= parseJson(bytes);
      if (source.path.length > 0 && !isJsonObject(payload) && child(payload, source.path[0]!) === undefined)
        throw errors.REJECTED({ target, reason: "the payload is not a JSON object" });
      return source.path.reduce<JsonValue | undefined>(child, payload);
    }
    if (isUtf8(bytes)) return asBuffer(bytes).toString();
    throw errors.REJECTED({ target, reason: "the payload is not valid UTF-8" });
  };
}

function child(value: JsonValue | undefined, step: string): JsonValue | undefined {
  if (isJsonObject(value)) return value.get(step);
  return isJsonArray(value) ? value[Number(step)] : undefined;
}
