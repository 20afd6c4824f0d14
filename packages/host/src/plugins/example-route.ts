import {
  type EndpointDefinition,
  isMap,
  type JsonSchema,
  jsonSchemaOf,
  type MiddlewareDefinition,
} from "@mqb/core/plugin";
import { Document, visit } from "yaml";
import { type Field, fieldsOf, rootAnnotation } from "./fields.ts";

const SOURCE = "in.jsonl";
const TARGET = "out.jsonl";
const LETTERS = "late.jsonl";
const LISTENER = "http://0.0.0.0:8080";
/** A collection whose JSON is longer than this is written on several lines. */
const MAX_INLINE_LENGTH = 70;

/**
 * A configuration in YAML with one short route that uses an endpoint. The endpoint is the target, unless it cannot
 * write or its example has an option that only a source takes.
 * @param schemes The URI schemes of the endpoint in its plugin, with the preferred one first.
 */
export function endpointExample(type: string, definition: EndpointDefinition, schemes: readonly string[]): string {
  const schema = jsonSchemaOf(definition.schema) ?? {};
  const options = exampleFor(schemes, examplesOf(schema, definition.nameField));

  let endpoint: unknown = { [type]: options };
  if (isMap(options)) {
    const { url, ...others } = options;
    if (schemes.includes(schemeOf(options))) endpoint = isEmpty(others) ? url : { uri: url, ...others };
    else if (isEmpty(options) && schemes.length > 0) endpoint = `${schemes[0]}:`;
  }

  const hasSourceOption = fieldsOf(schema).some(
    ({ path, side }) => side === "input" && isMap(options) && path in options,
  );
  if (!definition.output || hasSourceOption) return toYaml({ from: endpoint, to: TARGET });

  // A reply needs a caller, and a `ref` needs the endpoint that it names.
  const from = type === "reader" || rootAnnotation(schema, "x-mqb-replies") ? LISTENER : SOURCE;
  const settings = type === "ref" ? { publishers: { [String(options)]: { file: { path: TARGET } } } } : {};
  return toYaml({ from, to: endpoint }, settings);
}

/** A configuration in YAML with one short route that has a middleware as its step. */
export function middlewareExample(name: string, { schema, commands, input }: MiddlewareDefinition): string {
  const [options] = examplesOf(jsonSchemaOf(schema) ?? {});
  const steps = [isEmpty(options) ? name : { [name]: options }];
  // A message can come too late for its totals, so such a route needs a place for it.
  if (commands?.stores === "totals") return toYaml({ from: SOURCE, steps, to: TARGET, dead_letter: LETTERS });
  if (commands?.role !== "codec") return toYaml({ from: SOURCE, steps, to: TARGET });

  // A codec belongs to one end. A `file:` URI holds whole messages, so their payloads can be binary.
  if (input) return toYaml({ from: { uri: `file:${SOURCE}`, steps }, to: TARGET });
  return toYaml({ from: SOURCE, to: { uri: `file:${TARGET}`, steps } });
}

/** The schema's own examples, or else one with the required fields, or with the first field that has an example. */
function examplesOf(schema: JsonSchema, nameField?: string): readonly unknown[] {
  // Zod omits the standard keyword from a schema that transforms any of its values.
  const declared = rootAnnotation(schema, "x-mqb-examples") ?? rootAnnotation(schema, "examples");
  if (Array.isArray(declared) && declared.length > 0) return declared;

  const fields = fieldsOf(schema).filter(({ path }) => /^[\w-]+$/.test(path));
  const needed = fields.filter(({ required, path }) => required || path === nameField);
  const shown = needed.length > 0 ? needed : fields.filter(({ examples }) => examples.length > 0).slice(0, 1);
  return [Object.fromEntries(shown.map((field) => [field.path, sampleOf(field)]))];
}

function sampleOf({ path, type, examples, values, secret }: Field): unknown {
  const declared = examples[0] ?? values?.[0];
  if (declared !== undefined) return declared;
  if (/^(?:integer|number)/.test(type)) return 1;
  if (type === "boolean") return true;

  const placeholder = path.toUpperCase();
  if (type.startsWith("list")) return [placeholder];
  return secret ? `\${${placeholder}}` : placeholder;
}

/** An endpoint for several systems, such as the SQL databases, has an example for each. */
function exampleFor(schemes: readonly string[], examples: readonly unknown[]): unknown {
  const [matching] = schemes.flatMap((scheme) => examples.filter((example) => schemeOf(example) === scheme));
  if (matching) return matching;

  // A plugin can add a system that the endpoint's examples do not know.
  const [first] = examples;
  const isAddedSystem = schemes.length > 0 && new Set(examples.map(schemeOf)).size > 1;
  return isAddedSystem && isMap(first) ? { ...first, url: `${schemes[0]}://localhost/shop` } : first;
}

function schemeOf(options: unknown): string {
  const url = isMap(options) ? options["url"] : undefined;
  return typeof url === "string" ? url.replace(/:.*/s, "") : "";
}

function isEmpty(options: unknown): boolean {
  return isMap(options) && Object.keys(options).length === 0;
}

function toYaml(route: object, settings: object = {}): string {
  const document = new Document({ ...settings, routes: { example: route } });
  const routeNode = document.getIn(["routes", "example"]);
  visit(document, {
    Map(key, node, ancestors) {
      const isOptions = key === "value" && ancestors.some((ancestor) => ancestor === routeNode);
      node.flow = isOptions && JSON.stringify(node).length <= MAX_INLINE_LENGTH;
    },
  });
  return document.toString({ lineWidth: 0 });
}
