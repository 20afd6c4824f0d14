import { isJsonArray, isJsonObject, type JsonObject, type JsonValue, parseJson } from "@mqb/json";
import { readDateTime } from "@mqb/sdk/tables";
import { parseTemplate } from "@mqb/sdk/unstable";

export const TOKEN = /\$\{(?:payload|metadata|message|gen):[^}]*\}/g;
/** Stands for a token while a template is analyzed. It is a private-use character. */
const MARK = "\ue000";
const CROSS_KEY_STAGES = ["$limit", "$skip", "$sample", "$count", "$facet", "$bucket", "$bucketAuto", "$sortByCount"];
/** The member by which a stage partitions its documents. */
const PARTITION_MEMBERS = new Map([
  ["$group", "_id"],
  ["$setWindowFields", "partitionBy"],
]);
const REMEDY = "compare the key directly instead of with $in, so that the query runs once per message";

/** A string in either quotes, a constructor of the shell, or a member name without quotes. */
const SHELL_TOKEN =
  /"(?:[^"\\]|\\.)*"|'((?:[^'\\]|\\.)*)'|(?:new\s+)?(ObjectId|ISODate|Date)\(\s*["']([^"']*)["']\s*\)|([$\w.]+)(?=\s*:)/gs;

/** Parses Extended JSON, or the shell's notation for names, strings, ids and dates. */
function parseQuery(text: string): JsonValue {
  const json = text.replace(SHELL_TOKEN, (token, quoted?: string, type?: string, argument?: string, name?: string) => {
    if (quoted !== undefined)
      return `"${quoted.replace(/\\.|"/gs, (one) => ({ '"': '\\"', "\\'": "'" })[one] ?? one)}"`;
    if (name !== undefined) return `"${name}"`;
    if (type === undefined) return token;
    if (type === "ObjectId") return `{"$oid":"${argument}"}`;
    return `{"$date":"${readDateTime(argument!)?.toUtc().toString() ?? argument}"}`;
  });
  return parseJson(Buffer.from(json));
}

function asObject(value: JsonValue): JsonObject {
  if (!isJsonObject(value)) throw new Error("expected a JSON object");
  return value;
}

export function parseFilter(text: string | null | undefined): JsonObject {
  return asObject(parseQuery(text ?? "{}"));
}

/** The pipeline of an input, after a stage for its filter. */
export function sourceStages(pipeline: Text, filter?: Text): JsonObject[] {
  const stages = parseQuery(pipeline ?? "[]");
  if (!isJsonArray(stages) || !stages.every(isJsonObject)) throw new Error("expected a JSON array of stages");
  if (stages.some((stage) => ["$out", "$merge", "$changeStream"].some((name) => stage.has(name))))
    throw new Error("a source cannot use $out, $merge or $changeStream; name the collection to write as the target");

  if (filter == null) return [...stages];
  return [new Map([["$match", parseFilter(filter)]]), ...stages];
}

/** Rewrites a filter on documents to one on change events. */
export function streamFilter(filter: JsonObject): JsonObject {
  return new Map(
    [...filter].map(([name, value]): [string, JsonValue] => {
      if (!name.startsWith("$")) return [`fullDocument.${name}`, value];
      if (["$and", "$or", "$nor"].includes(name) && isJsonArray(value) && value.every(isJsonObject))
        return [name, value.map(streamFilter)];
      throw new Error(`a change stream cannot be filtered with ${name}; use field conditions, $and, $or and $nor`);
    }),
  );
}

/** The `$in` list of a batched lookup. */
export interface KeyList {
  /** The field that the keys are compared with. */
  readonly field: string;
  /** The location of the list within the pipeline. */
  readonly path: readonly (string | number)[];
}

export interface LookupQuery {
  /** The template of the pipeline. A `find` filter becomes one `$match` stage. */
  readonly pipeline: string;
  readonly keys: KeyList | undefined;
}

type Text = string | null | undefined;

/** Validates `find` or `aggregate_query`, and detects whether one query can serve a whole batch. */
export function analyzeLookup(config: { readonly find?: Text; readonly aggregate_query?: Text }): LookupQuery {
  const text = config.find ?? config.aggregate_query ?? "";
  const marked = markTokens(text);
  const stages = config.find
    ? [new Map([["$match", asObject(parseJson(Buffer.from(marked)))]])]
    : parseJson(Buffer.from(marked));
  if (!isJsonArray(stages) || !stages.every(isJsonObject)) throw new Error("expected a JSON array of stages");
  if (stages.some((stage) => stage.has("$out") || stage.has("$merge")))
    throw new Error("$out and $merge write documents and return none, so a lookup cannot use them");
  const keys = stages.flatMap((stage, i) => keyLists(stage.get("$match"), [i, "$match"]))[0];
  if (keys) {
    const tokens = text.match(TOKEN) ?? [];
    if (marked.split(MARK).length > 2)
      throw new Error(`a batched query takes one token, but it has ${tokens.join(" and ")}; ${REMEDY}`);
    checkStages(stages, keys);
  }
  return { pipeline: config.find ? `[{"$match":${text}}]` : text, keys };
}

/** Replaces each token by a mark, so that the template can be parsed as JSON. */
function markTokens(template: string): string {
  let text = "";
  for (const segment of parseTemplate(template, process.env)) {
    const isInString = text.replace(/\\./gs, "").split('"').length % 2 === 0;
    if (typeof segment === "string") text += segment;
    else text += isInString ? MARK : `"${MARK}"`;
  }
  return text;
}

function hasMark(value: JsonValue | undefined): boolean {
  return isJsonObject(value) ? [...value.values()].some(hasMark) : typeof value === "string" && value.includes(MARK);
}

function keyLists(filter: JsonValue | undefined, path: KeyList["path"]): KeyList[] {
  if (!isJsonObject(filter)) return [];
  return [...filter].flatMap(([field, condition]) => {
    if (field === "$and" && isJsonArray(condition))
      return condition.flatMap((part, i) => keyLists(part, [...path, field, i]));
    const list = !field.startsWith("$") && isJsonObject(condition) ? condition.get("$in") : undefined;
    return isJsonArray(list) && list.length === 1 && hasMark(list[0]) ? [{ field, path: [...path, field, "$in"] }] : [];
  });
}

/** Rejects the stages that would mix or limit the documents of different keys. */
function checkStages(stages: readonly JsonObject[], { field, path }: KeyList): void {
  let key = field;
  for (const [i, stage] of stages.entries()) {
    const [name = "", body] = [...stage][0] ?? [];
    if (i <= (path[0] as number)) continue;
    if (CROSS_KEY_STAGES.includes(name))
      throw new Error(`stage ${i + 1} (${name}) would apply to the documents of all keys together; ${REMEDY}`);
    const member = PARTITION_MEMBERS.get(name);
    if (member && !(isJsonObject(body) && body.get(member) === `$${key}`))
      throw new Error(`stage ${i + 1} (${name}) must have "${member}": "$${key}" to separate the keys, or ${REMEDY}`);
    if (name === "$group") key = "_id";
  }
}
