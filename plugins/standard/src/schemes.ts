import { readFileSync } from "node:fs";
import { type EndpointUri, errors, type SchemeDefinition } from "@mqb/sdk";
import { decodeText } from "@mqb/sdk/unstable";

/** `memory://topic?capacity=10&subscribe_mode=true` */
export const memoryScheme: SchemeDefinition = {
  endpoint: "memory",
  ownParams: true,
  config(uri) {
    const topic = uri.body.replace(/^\/\//, "");
    if (topic === "") throw invalidUri(uri, "it names no topic: write memory://topic");
    const params = paramsOf(uri, ["capacity", "subscribe_mode"]);
    const capacity = params.get("capacity");
    const subscribe = params.get("subscribe_mode");
    return {
      topic,
      ...(capacity === undefined ? {} : { capacity: asInteger(capacity) }),
      ...(subscribe === undefined ? {} : { subscribe_mode: asBoolean(subscribe) }),
    };
  },
};

/** `static:?body=hello&raw=true&content-type=text/plain`. Parameters that are not options become message metadata. */
export const staticScheme: SchemeDefinition = {
  endpoint: "static",
  ownParams: true,
  config(uri) {
    rejectBody(uri);
    const { body, body_file: file, raw, ...metadata } = Object.fromEntries(uri.params);
    if (body === undefined && file === undefined) throw invalidUri(uri, "it needs ?body= or ?body_file=");
    if (body !== undefined && file !== undefined) throw invalidUri(uri, "it takes ?body= or ?body_file=, not both");
    return {
      body: body ?? readBodyFile(uri, file!),
      ...(raw === undefined ? {} : { raw: asBoolean(raw) }),
      ...(Object.keys(metadata).length > 0 ? { metadata } : {}),
    };
  },
};

function readBodyFile(uri: EndpointUri, file: string): string {
  try {
    return decodeText(readFileSync(file));
  } catch (error) {
    throw invalidUri(uri, `the body_file ${file} cannot be read`, error);
  }
}

/** `fanout:?to=URI&to=URI&mirror=URI`. The first `to` replies; a mirror's replies and failures are discarded. */
export const fanoutScheme: SchemeDefinition = {
  endpoint: "fanout",
  ownParams: true,
  config(uri) {
    rejectBody(uri);
    paramsOf(uri, ["to", "mirror"]);
    if (uri.params.length === 0) throw invalidUri(uri, "it needs a branch: ?to=");
    return uri.params.map(([name, to]) => (name === "to" ? to : { request: { to, forward_to: null } }));
  },
};

/** `request:?to=URI&forward_to=URI`. Without `forward_to`, replies are discarded. */
export const requestScheme: SchemeDefinition = {
  endpoint: "request",
  ownParams: true,
  config(uri) {
    rejectBody(uri);
    const params = paramsOf(uri, ["to", "forward_to", "on_failure"]);
    if (!params.has("to")) throw invalidUri(uri, "it needs ?to=");
    return { forward_to: null, ...Object.fromEntries(params) };
  },
};

export const responseScheme = bareScheme("response");
export const nullScheme = bareScheme("null");

/** A scheme without a body or parameters, such as `null:`. */
function bareScheme(scheme: string): SchemeDefinition {
  return {
    endpoint: scheme,
    ownParams: true,
    config(uri) {
      rejectBody(uri);
      paramsOf(uri, []);
      return {};
    },
  };
}

const CASE = "case.";
const SWITCH_PARAMS = ["metadata_key", "case.VALUE", "default", "when", "to"];

/** `switch:?metadata_key=K&case.V=URI&default=URI`, or `switch:?when=EXPR&to=URI&when=…&to=…&default=URI`. */
export const switchScheme: SchemeDefinition = {
  endpoint: "switch",
  ownParams: true,
  config(uri) {
    rejectBody(uri);
    const { key, cases, when, fallback } = parseSwitchParams(uri);
    const byValue = key !== undefined || cases.length > 0;
    if (byValue && when.length > 0)
      throw invalidUri(uri, "it takes ?metadata_key= with case.VALUE=, or ?when=, not both");
    if (!byValue && when.length === 0) throw invalidUri(uri, "it needs ?metadata_key= with case.VALUE=, or ?when=");
    if (byValue && key === undefined) throw invalidUri(uri, "case.VALUE= needs ?metadata_key=");
    if (byValue && cases.length === 0) throw invalidUri(uri, "it needs at least one case.VALUE=");
    return {
      ...(byValue ? { metadata_key: key, cases: Object.fromEntries(cases) } : { when }),
      ...(fallback === undefined ? {} : { default: fallback }),
    };
  },
};

interface SwitchParams {
  key?: string;
  readonly cases: [string, string][];
  readonly when: { if: string; to: string }[];
  fallback?: string;
}

function parseSwitchParams(uri: EndpointUri): SwitchParams {
  const parsed: SwitchParams = { cases: [], when: [] };
  let condition: string | undefined;
  for (const [name, value] of uri.params) {
    if (condition !== undefined && name !== "to") break;
    if (name === "when") condition = value;
    else if (name === "to") {
      if (condition === undefined) throw invalidUri(uri, "a to= has no when= before it");
      parsed.when.push({ if: condition, to: value });
      condition = undefined;
    } else if (name === "metadata_key") parsed.key = value;
    else if (name === "default") parsed.fallback = value;
    else if (name.startsWith(CASE)) parsed.cases.push([name.slice(CASE.length), value]);
    else throw unknownParam(uri, name, SWITCH_PARAMS);
  }
  if (condition !== undefined) throw invalidUri(uri, "a when= is not followed by its to=");
  return parsed;
}

/** Returns the URI's parameters by name; the last duplicate wins. Rejects names that are not in `known`. */
function paramsOf(uri: EndpointUri, known: readonly string[]): Map<string, string> {
  for (const [param] of uri.params) if (!known.includes(param)) throw unknownParam(uri, param, known);
  return new Map(uri.params);
}

function invalidUri({ scheme }: EndpointUri, reason: string, cause?: unknown): Error {
  return errors.INVALID_URL({ target: `a ${scheme}: endpoint`, reason }, { cause });
}

function unknownParam(uri: EndpointUri, param: string, known: readonly string[]): Error {
  return invalidUri(uri, `unrecognised query param '${param}'; it takes: ${known.join(", ") || "none"}`);
}

/** Converts `true` and `false`. Other strings are returned unchanged for the schema to reject. */
function asBoolean(text: string): boolean | string {
  return text === "true" || text === "false" ? text === "true" : text;
}

/** Converts a decimal integer. Other strings are returned unchanged for the schema to reject. */
function asInteger(text: string): number | string {
  return /^-?\d+$/.test(text) ? Number(text) : text;
}

/** Rejects a URI that has text between the scheme and the query. */
function rejectBody(uri: EndpointUri): void {
  const { scheme, body } = uri;
  // The text is omitted from the error, because it may contain a password.
  if (body !== "" && body !== "//") throw invalidUri(uri, `it takes nothing between "${scheme}:" and the "?"`);
}
