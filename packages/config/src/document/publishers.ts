import { type Problem, suggest } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import type { Path } from "./source-map.ts";

/** An endpoint under `publishers`, which consumers and `ref` refer to by name. */
export interface NamedEndpoint {
  readonly name: string;
  readonly id?: string;
  /** The document path of the endpoint. */
  readonly path: Path;
  readonly endpoint: unknown;
}

/** The fields after `comment` are used only by the mq-bridge web UI. */
const FIELDS = ["id", "name", "endpoint", "comment", "payload", "headers", "sort_order"];

/** Reads `publishers`: a list of `{ name, endpoint }`, or a map of endpoints by name. */
export function readPublishers(value: unknown, at: Path, problems: Problem[]): NamedEndpoint[] {
  if (value === undefined || value === null) return [];
  const report = (code: string, path: Path, message: string, hint?: string): void => {
    problems.push({ level: "error", code, path, message, ...(hint === undefined ? {} : { hint }) });
  };
  if (isMap(value)) return Object.entries(value).map(([name, item]) => readMapEntry(name, item, [...at, name]));
  if (!Array.isArray(value)) {
    report("MQB_CONFIG_TYPE", at, `"publishers" is a list of { name, endpoint }, or a map of endpoints by name`);
    return [];
  }
  const publishers: NamedEndpoint[] = [];
  for (const [index, item] of value.entries()) {
    const path = [...at, index];
    if (!isMap(item)) {
      report("MQB_CONFIG_TYPE", path, `a publisher is a map with "name" and "endpoint"`);
      continue;
    }
    for (const key of Object.keys(item)) {
      if (FIELDS.includes(key)) continue;
      report("MQB_CONFIG_UNKNOWN_FIELD", [...path, key], `a publisher has no field "${key}"`, suggest(key, FIELDS));
    }
    const { name, id, endpoint } = item;
    const label = toName(name) ?? toName(id);
    if (label === undefined) {
      report("MQB_CONFIG_MISSING", path, `a publisher needs the field "name"`);
      continue;
    }
    if (endpoint === undefined || endpoint === null)
      report("MQB_CONFIG_MISSING", path, `the publisher "${label}" needs the field "endpoint"`);
    if (publishers.some((other) => other.name === label)) {
      report("MQB_CONFIG_DUPLICATE_ROUTE", path, `there are two publishers called "${label}"`, "rename one of them");
      continue;
    }
    const idText = toName(id);
    publishers.push({
      name: label,
      ...(idText === undefined ? {} : { id: idText }),
      path: [...path, "endpoint"],
      endpoint,
    });
  }
  return publishers;
}

/** Reads `name: endpoint` or `name: { endpoint, … }`. */
function readMapEntry(name: string, value: unknown, path: Path): NamedEndpoint {
  const hasFields =
    isMap(value) && Object.hasOwn(value, "endpoint") && Object.keys(value).every((key) => FIELDS.includes(key));
  return hasFields
    ? { name, path: [...path, "endpoint"], endpoint: value["endpoint"] }
    : { name, path, endpoint: value };
}

function toName(value: unknown): string | undefined {
  if (typeof value === "number") return String(value);
  return typeof value === "string" && value !== "" ? value : undefined;
}
