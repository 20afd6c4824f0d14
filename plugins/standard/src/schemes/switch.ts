import type { EndpointUri, SchemeDefinition } from "@mqb/sdk";
import { errors } from "../errors.ts";
import { rejectBody } from "./params.ts";
import { invalidUri, uriOf } from "./structural.ts";

const CASE = "case.";
const PARAMS = ["metadata_key", "case.VALUE", "default", "when", "to"];

/** `switch:?metadata_key=K&case.V=URI&default=URI`, or `switch:?when=EXPR&to=URI&when=…&to=…&default=URI`. */
export const switchScheme: SchemeDefinition = {
  endpoint: "switch",
  ownParams: true,
  config(uri) {
    rejectBody(uri);
    const { key, cases, when, fallback } = parseParams(uri);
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
  uri(config) {
    const { metadata_key: key, cases, when, default: fallback } = config as SwitchInput;
    const params: (readonly [string, unknown])[] = [
      ...(key == null ? [] : [["metadata_key", key] as const]),
      ...Object.entries(cases ?? {}).map(([value, to]) => [CASE + value, to] as const),
      ...(when ?? []).flatMap((item) => [["when", item.if] as const, ["to", item.to] as const]),
      ...(fallback === undefined ? [] : [["default", fallback] as const]),
    ];
    return uriOf("switch", params);
  },
};

interface SwitchInput {
  readonly metadata_key?: unknown;
  readonly cases?: Readonly<Record<string, unknown>> | null;
  readonly when?: readonly { readonly if: unknown; readonly to: unknown }[] | null;
  readonly default?: unknown;
}

interface ParsedParams {
  key?: string;
  readonly cases: [string, string][];
  readonly when: { if: string; to: string }[];
  fallback?: string;
}

function parseParams(uri: EndpointUri): ParsedParams {
  const parsed: ParsedParams = { cases: [], when: [] };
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
    else throw errors.SCHEME_PARAM({ scheme: uri.scheme, param: name, known: PARAMS });
  }
  if (condition !== undefined) throw invalidUri(uri, "a when= is not followed by its to=");
  return parsed;
}
