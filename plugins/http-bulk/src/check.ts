import { checkBaseUrl } from "@mqb/net/http-client";
import { describeError, type Diagnostic, errors, type Side } from "@mqb/sdk";
import { parseTemplate } from "@mqb/sdk/unstable";
import type { Api } from "./api.ts";
import type { Config, Query, Read, Upsert } from "./config.ts";

/** A field as a dotted path, and its problem if it has one. */
type Rule = readonly [field: string, problem: string | false | null | undefined];

/** Validates the rules that the schema cannot express. */
export function check(config: Api, side: Side): Diagnostic[] {
  const rules = [...headerRules(config), ...(side === "input" ? readRules(config.read) : outputRules(config))];
  return [...checkBaseUrl(config.url, config.tls), ...rules.flatMap(toDiagnostics)];
}

export function toDiagnostics([field, problem]: Rule): Diagnostic[] {
  if (!problem) return [];
  return [{ level: "error", path: field ? field.split(".") : [], code: errors.INVALID_CONFIG.code, message: problem }];
}

function* headerRules({ headers, auth }: Config): Generator<Rule> {
  for (const name of Object.keys(headers ?? {})) {
    yield ["headers", !/^[\w!#$%&'*+.^`|~-]+$/.test(name) && `"${name}" is not a valid header name`];
    const isReserved = /^(?:connection|content-length|expect|keep-alive|transfer-encoding|upgrade)$/i.test(name);
    yield ["headers", isReserved && `the header "${name}" is set by the HTTP client`];
    yield [
      "auth",
      auth && /^authorization$/i.test(name) && "auth cannot be combined with an API key or Authorization header",
    ];
  }
}

function* outputRules(config: Api): Generator<Rule> {
  const { upsert, update, query, delete: remove } = config;
  yield ["", !upsert && !query && "a target needs http_bulk.upsert or http_bulk.query"];
  yield templateRule("operation", config.operation);
  yield templateRule("id_field", config.product?.idField);
  for (const name of ["upsert", "update", "delete", "truncate", "query"] as const)
    yield templateRule(`${name}.path`, config[name]?.path);
  if (upsert) yield* upsertRules("upsert", upsert);
  if (update) yield* upsertRules("update", update);
  yield placeholderRule("delete.envelope", remove?.envelope, "{ids}");
  yield ["delete.line", remove?.line?.includes("{id}") === false && "expected {id} in the line"];
  yield ["delete.envelope", remove?.path.includes("{ids}") && remove.envelope && "{ids} is already in the path"];
  if (!query) return;
  for (const name of ["upsert", "update", "delete", "truncate", "operation"] as const)
    yield ["query", config[name] != null && `query cannot be combined with ${name}`];
  yield* queryRules(query);
}

function* upsertRules(name: string, { action, envelope, document, format }: Upsert): Generator<Rule> {
  yield [`${name}.action`, action && format !== "ndjson" && "action needs format: ndjson"];
  yield [`${name}.envelope`, envelope && format !== "json_array" && "envelope needs format: json_array"];
  yield placeholderRule(`${name}.envelope`, envelope, "{documents}");
  yield templateRule(`${name}.action`, action);
  yield templateRule(`${name}.document`, document);
  if (!/\$\{\s*(?:payload|metadata|message)\s*:/.test(document ?? "") || document?.includes("{document}"))
    yield placeholderRule(`${name}.document`, document, "{document}");
}

function* queryRules(query: Query): Generator<Rule> {
  yield ["query.envelope", query.envelope && query.format !== "json_array" && "envelope needs format: json_array"];
  yield placeholderRule("query.envelope", query.envelope, "{requests}");
  yield templateRule("query.request", query.request);
  for (const name of ["envelope", "responses", "responses_text", "max_messages", "index", "split_on_reject"] as const)
    yield [`query.${name}`, query.per_message && query[name] != null && `${name} cannot be combined with per_message`];
}

function* readRules(read: Read | null | undefined): Generator<Rule> {
  if (!read) return yield ["", "a source needs http_bulk.read"];
  const { cursor, stream } = read;
  const request = read.path + (read.body ?? "");
  const followsUrls = cursor?.next_url != null || cursor?.link === true;
  const sources = [cursor?.response, cursor?.item, cursor?.next_url, cursor?.link || null].filter((one) => one != null);
  yield ["read.cursor", sources.length > 1 && "expected only one of response, item, next_url and link"];
  yield ["read.cursor.add", cursor?.add != null && cursor.item == null && "add needs cursor.item"];
  yield [
    "read.payload_encoding",
    read.payload_encoding === "base64" && read.payload == null && "base64 needs read.payload",
  ];
  yield ["read.cursor_id", read.cursor_id && !read.checkpoint_store && "cursor_id needs a checkpoint_store"];
  if (followsUrls) yield ["read", request.includes("{cursor}") && "{cursor} cannot be combined with next_url or link"];
  else if (!stream) yield ["read", !request.includes("{cursor}") && "the path or body of read must contain {cursor}"];
  const isPaged = request.includes("{limit}") || read.items !== "" || read.payload != null || cursor?.response != null;
  yield ["read.stream", stream && (isPaged || followsUrls) && "a stream has no {limit}, items, payload or page cursor"];
}

function placeholderRule(field: string, text: string | null | undefined, placeholder: string): Rule {
  return [field, text != null && text.split(placeholder).length !== 2 && `expected ${placeholder} exactly once`];
}

function templateRule(field: string, text: string | null | undefined): Rule {
  try {
    parseTemplate(text ?? "", process.env);
    return [field, undefined];
  } catch (error) {
    return [field, describeError(error)];
  }
}
