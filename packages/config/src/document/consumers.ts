import { type Problem, suggest } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import type { NamedEndpoint } from "./publishers.ts";
import { type RawRoute, readEnabled } from "./routes.ts";
import type { Path, SourceNode } from "./source-map.ts";

const MODES = ["none", "publisher", "response"];
const FIELDS_OF_MODE: ReadonlyMap<unknown, readonly string[]> = new Map([
  ["publisher", ["publisher", "publisher_id"]],
  ["response", ["response"]],
]);

/**
 * Converts `consumers` to routes. The output mode selects whether messages are discarded, published or replied to with a
 * response.
 */
export function readConsumers(
  value: unknown,
  at: Path,
  publishers: readonly NamedEndpoint[],
  problems: Problem[],
  sourceNode?: SourceNode,
): RawRoute[] {
  if (value === undefined || value === null) return [];
  if (!Array.isArray(value)) {
    problems.push(error("MQB_CONFIG_TYPE", at, `"consumers" is a list of { name, endpoint, output }`));
    return [];
  }
  return value.flatMap((item, index) => {
    const path = [...at, index];
    if (isMap(item)) return readConsumer(item, path, publishers, problems, sourceNode);
    problems.push(error("MQB_CONFIG_TYPE", path, `a consumer is a map with "endpoint"`));
    return [];
  });
}

function readConsumer(
  consumer: Record<string, unknown>,
  path: Path,
  publishers: readonly NamedEndpoint[],
  problems: Problem[],
  sourceNode: SourceNode | undefined,
): RawRoute {
  const { id, name, enabled, endpoint, comment: _, response, output, message_capture: capture, ...options } = consumer;
  const routeName = textOf(name) ?? textOf(id) ?? `consumer_${Number(path.at(-1)) + 1}`;
  if (endpoint === undefined || endpoint === null) {
    problems.push(error("MQB_CONFIG_MISSING", path, `the consumer "${routeName}" needs the field "endpoint"`));
  }
  if (isMap(capture) && capture["enabled"] !== false) {
    const message = `"message_capture" has no effect: it belongs to the web UI`;
    problems.push({ level: "note", code: "MQB_CONFIG_NO_EFFECT", path: [...path, "message_capture"], message });
  }
  const target = readOutput(output, response, path, publishers, problems);
  return {
    name: routeName,
    path,
    enabled: readEnabled(enabled, [...path, "enabled"], problems, sourceNode),
    config: { ...options, input: endpoint ?? null, output: target.endpoint },
    sides: { input: [...path, "endpoint"], output: target.path },
  };
}

interface Target {
  readonly endpoint: unknown;
  readonly path: Path;
}

function readOutput(
  output: unknown,
  legacy: unknown,
  consumer: Path,
  publishers: readonly NamedEndpoint[],
  problems: Problem[],
): Target {
  const path = [...consumer, "output"];
  // Legacy format without output modes: a `response` implies mode `response`.
  if (output === undefined || output === null) {
    if (legacy !== undefined && legacy !== null) return readResponse(legacy, [...consumer, "response"], problems);
    return { endpoint: null, path };
  }
  if (!isMap(output)) {
    problems.push(error("MQB_CONFIG_TYPE", path, `"output" of a consumer is a map with "mode"`));
    return { endpoint: null, path };
  }
  const { mode, ...fields } = output;
  const allowed = FIELDS_OF_MODE.get(mode) ?? [];
  if (MODES.includes(mode as string)) {
    for (const key of Object.keys(fields)) {
      if (allowed.includes(key) || fields[key] === null) continue;
      const message = `"output" of a consumer has no field "${key}" with mode ${String(mode)}`;
      problems.push(error("MQB_CONFIG_UNKNOWN_FIELD", [...path, key], message, suggest(key, ["mode", ...allowed])));
    }
  }
  if (mode === "none") return { endpoint: null, path };
  if (mode === "response") return readResponse(fields["response"] ?? legacy, [...path, "response"], problems);
  if (mode === "publisher") return resolvePublisher(fields, path, publishers, problems);
  const hint = typeof mode === "string" ? suggest(mode, MODES) : `e.g. "mode: none"`;
  problems.push(error("MQB_CONFIG_VALUE", [...path, "mode"], `"mode" of "output" takes ${MODES.join(", ")}`, hint));
  return { endpoint: null, path };
}

/** The response endpoint of a consumer: a static payload with headers, or the message itself. */
function readResponse(response: unknown, path: Path, problems: Problem[]): Target {
  if (response === undefined || response === null) return { endpoint: { response: {} }, path };
  if (!isMap(response)) {
    problems.push(error("MQB_CONFIG_TYPE", path, `"response" is a map with "payload" and "headers"`));
    return { endpoint: null, path };
  }
  const { payload, headers, ...others } = response;
  for (const key of Object.keys(others)) {
    const hint = suggest(key, ["payload", "headers"]);
    problems.push(error("MQB_CONFIG_UNKNOWN_FIELD", [...path, key], `"response" has no field "${key}"`, hint));
  }
  const metadata = headers === undefined || headers === null ? {} : { metadata: headers };
  return { endpoint: { static: { body: payload ?? "", raw: true, ...metadata } }, path };
}

function resolvePublisher(
  { publisher, publisher_id: publisherId }: Record<string, unknown>,
  path: Path,
  publishers: readonly NamedEndpoint[],
  problems: Problem[],
): Target {
  const id = textOf(publisherId);
  const name = textOf(publisher);
  const found =
    publishers.find((item) => id !== undefined && item.id === id) ??
    publishers.find((item) => name !== undefined && (item.name === name || item.id === name));
  if (found) return { endpoint: found.endpoint ?? null, path: found.path };
  const reference = name ?? id;
  const field = [...path, name === undefined && id !== undefined ? "publisher_id" : "publisher"];
  if (reference === undefined) {
    problems.push(error("MQB_CONFIG_MISSING", field, `"output" with mode publisher needs the field "publisher"`));
  } else {
    const hint = suggest(
      reference,
      publishers.map((item) => item.name),
    );
    problems.push(error("MQB_CONFIG_UNKNOWN_PUBLISHER", field, `there is no publisher called "${reference}"`, hint));
  }
  return { endpoint: null, path };
}

function textOf(value: unknown): string | undefined {
  if (typeof value === "number") return String(value);
  return typeof value === "string" && value !== "" ? value : undefined;
}

function error(code: string, path: Path, message: string, hint?: string): Problem {
  return { level: "error", code, path, message, ...(hint === undefined ? {} : { hint }) };
}
