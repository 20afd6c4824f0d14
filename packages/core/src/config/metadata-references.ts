import { type JsonSchema, jsonSchemaOf } from "../contract/schema.ts";
import { IDENTITY_KEY, SOURCE_PREFIX } from "../message/origin.ts";
import { type FlowVisitor, type MessageFlow, metadataKeyOf } from "./message-flow.ts";
import { nearest } from "./nearest.ts";
import type { Path } from "../util/path.ts";
import type { Problems } from "./problems.ts";
import type { ResolvedEndpoint } from "./resolve.ts";
import { isMap } from "../util/value-type.ts";

const METADATA_TOKEN = /(?<!\$)\$\{\s*metadata\s*:([^}|]*)/g;
/** Configurations built in code can be cyclic. */
const MAX_DEPTH = 6;
const STEM_LENGTH = 4;

/** Whether a template, an expression or another option of an endpoint, at any depth, names an `mqb.src.*` key. */
export function referencesSourceMetadata({
  config,
  middlewares,
  children,
}: Pick<ResolvedEndpoint, "config" | "middlewares" | "children">): boolean {
  const strings = [config, ...middlewares.map((one) => one.config)].flatMap((value) => stringsIn(value, []));
  return strings.some(({ text }) => text.includes(SOURCE_PREFIX)) || children.some(referencesSourceMetadata);
}

/** Returns a visitor that reports each destination or key that needs metadata which no message can have. */
export function checkMetadataReferences(input: string, problems: Problems): FlowVisitor {
  return (component, flow, isSink) => {
    const [name, at] =
      "type" in component ? [component.scheme, component.configPath] : [component.name, component.path];
    for (const [key, path] of missingKeys(component, flow, isSink))
      reportMissing(`"${name}"`, key, { input, flow }, problems.at(...at, ...path));
  };
}

/** Reports the metadata that the key of a handler or of `retry` needs and no message can have. All messages would share one key. */
export function checkKeyReferences(written: unknown, input: string, flow: MessageFlow, problems: Problems): void {
  for (const [, selector] of typeof written === "string" ? written.matchAll(METADATA_TOKEN) : []) {
    const key = selector!.trim();
    if (!flow.mayHave(key)) reportMissing(`the ${problems.path[0]}'s key`, key, { input, flow }, problems);
  }
}

function reportMissing(subject: string, key: string, from: { input: string; flow: MessageFlow }, problems: Problems) {
  const message = `${subject} needs the metadata "${key}", which neither the ${from.input} source nor an earlier step sets`;
  problems.error("MQB_CONFIG_NO_METADATA", message, hintFor(key, from.flow));
}

/** The keys that a component needs and no message can have, each with the path of the option that refers to it. */
function missingKeys(...[component, flow, isSink]: Parameters<FlowVisitor>): Map<string, Path> {
  const { config, definition, effects } = component;
  const missing = new Map<string, Path>();
  const idempotence = isSink && "type" in component ? component.output?.idempotent : undefined;
  const keyParts = idempotence ? idempotence.key : undefined;
  for (const part of [...(effects?.requires ?? []), ...(keyParts ?? [])]) {
    const key = metadataKeyOf(part);
    if (key !== undefined && !flow.mayHave(key)) missing.set(key, []);
  }
  for (const { path, text } of stringsIn(config, [])) {
    for (const [, selector] of text.matchAll(METADATA_TOKEN)) {
      const key = selector!.trim();
      if (flow.mayHave(key)) continue;
      // Generating a JSON Schema costs startup time, so it comes last.
      if (missing.has(key) || isRequiredTemplate(jsonSchemaOf(definition.schema), path)) missing.set(key, path);
    }
  }
  return missing;
}

function hintFor(key: string, flow: MessageFlow): string {
  const order = "in the long form, the last middleware runs first";
  if (key === IDENTITY_KEY) return `add id: "\${payload:FIELD}" before it; ${order}`;
  const available = flow.keys.filter((one) => one !== "*");
  // As `filename` for `mqb.src.file_path`.
  const hasSameStem = (one: string): boolean =>
    key.length >= STEM_LENGTH && one.startsWith(SOURCE_PREFIX + key.slice(0, STEM_LENGTH));
  const similar = nearest(key, available) ?? available.find(hasSameStem);
  if (similar !== undefined) return `did you mean "${similar}"?`;
  if (!key.startsWith(SOURCE_PREFIX))
    return `write \${payload:${key}} for a field of the payload, or set the key with the edit step; ${order}`;
  const sourceKeys = available.filter((one) => one.startsWith(SOURCE_PREFIX));
  return sourceKeys.length > 0 ? `use one of ${sourceKeys.join(", ")}` : "use a field of the payload";
}

function stringsIn(value: unknown, path: Path): { readonly path: Path; readonly text: string }[] {
  if (typeof value === "string") return [{ path, text: value }];
  if (path.length === MAX_DEPTH || ArrayBuffer.isView(value)) return [];
  if (Array.isArray(value)) return value.flatMap((item, index) => stringsIn(item, [...path, index]));
  return isMap(value) ? Object.entries(value).flatMap(([key, member]) => stringsIn(member, [...path, key])) : [];
}

function isRequiredTemplate(schema: JsonSchema | undefined, path: Path): boolean {
  if (!schema) return false;
  if (schema["x-mqb-template"] === "required") return true;
  const variants = ["anyOf", "oneOf", "allOf"].flatMap((key) => (schema[key] as JsonSchema[] | undefined) ?? []);
  if (variants.some((variant) => isRequiredTemplate(variant, path))) return true;
  const [step, ...rest] = path;
  if (step === undefined) return false;
  return isRequiredTemplate(typeof step === "number" ? schema.items : schema.properties?.[step], rest);
}
