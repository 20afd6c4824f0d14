import { code, sentence } from "./markdown.mjs";

/** @typedef {Readonly<Record<string, any>>} Schema a JSON Schema node */

/**
 * @typedef {object} Option
 * @property {string} name starts with `[].` for a field of a list's items, and with `*.` for one of a map's values
 * @property {boolean} required
 * @property {string} text its type, default and explanation
 * @property {Option[]} fields
 */

/** Upper bounds from here on are those of a timer or an integer type, and tell the reader nothing about the option. */
const TECHNICAL_MAXIMUM = 2 ** 31 - 1;

/**
 * @param {Schema} node
 * @param {Schema} root the base for `$ref`
 * @param {Schema[]} above the ancestors, to detect recursion
 * @returns {Option[]}
 */
export function optionsOf(node, root = node, above = []) {
  const schema = resolve(node, root);
  if (above.includes(schema)) return [];

  /** @type {(child: Schema, prefix?: string) => Option[]} */
  const within = (child, prefix = "") =>
    optionsOf(child, root, [...above, schema]).map((option) => ({ ...option, name: pathOf(option, prefix) }));

  const options = alternatives(schema).flatMap((part) => within(part));
  if (schema["items"]) options.push(...within(schema["items"], "[]."));
  if (isSchema(schema["additionalProperties"])) options.push(...within(schema["additionalProperties"], "*."));

  for (const [name, value] of Object.entries(schema["properties"] ?? {})) {
    const option = { ...resolve(value, root), ...value };
    const required = schema["required"]?.includes(name) === true && !("default" in option);
    const traits = [typeOf(option, root)];
    if (required) traits.push("required");
    if (option["x-mqb-side"] === "input") traits.push("source only");
    if (option["x-mqb-side"] === "output") traits.push("target only");
    if ("default" in option) traits.push(`default ${code(JSON.stringify(option["default"]))}`);
    if (option["secret"] === true) traits.push("secret");
    options.push({ name, required, text: `*(${traits.join("; ")})* ${explain(option)}`.trim(), fields: within(value) });
  }
  return options;
}

/**
 * Options as a Markdown list, with their fields below them.
 * @param {Option[]} options
 * @returns {string}
 */
export function optionList(options, prefix = "") {
  const items = options.map((option) => {
    const fields = optionList(option.fields, `${pathOf(option, prefix)}.`);
    return `${optionLine(option, prefix)}\n${fields.replace(/^/gm, "  ")}`.trimEnd();
  });
  return items.join("\n");
}

/**
 * @param {Option} option
 * @param {string} prefix
 */
export function optionLine(option, prefix) {
  return `- **${code(pathOf(option, prefix))}** ${option.text}`;
}

/**
 * @param {Option} option
 * @param {string} prefix the path of its parent with a final dot, or empty at the top
 */
export function pathOf({ name }, prefix) {
  return `${prefix}${name}`.replace(".[]", "[]");
}

/** @param {Schema} option */
function explain({ description, aliases = [], examples = [], deprecated }) {
  const parts = description ? [description.replace(/\s*\n\s*/g, " ")] : [];
  if (aliases.length > 0) parts.push(`Also called ${aliases.map(code).join(", ")}`);
  if (examples.length > 0) parts.push(`Example: ${examples.map(text).map(code).join(", ")}`);
  if (deprecated === true) parts.push("Deprecated");
  return parts.map(sentence).join(" ");
}

/**
 * @param {Schema} node
 * @param {Schema} root
 * @returns {string}
 */
function typeOf(node, root) {
  const schema = resolve(node, root);
  if ("const" in schema) return code(JSON.stringify(schema["const"]));
  if (schema["enum"])
    return schema["enum"].map((/** @type {unknown} */ value) => code(JSON.stringify(value))).join(", ");
  const parts = alternatives(schema).filter((part) => part !== schema);
  if (schema["x-mqb-endpoint"]) return "endpoint";
  if (parts.length > 0) return oneOf(parts.map((part) => typeOf(part, root)));
  return oneOf([schema["type"] ?? "any"].flat().map((type) => typeName(type, schema, root)));
}

/**
 * Omits `null`, which is equivalent to omitting the option.
 * @param {string[]} types
 */
function oneOf(types) {
  const names = [...new Set(types)].filter((type, _, all) => type !== "null" || all.length === 1);
  return names.join(" or ");
}

/**
 * @param {string} type
 * @param {Schema} schema
 * @param {Schema} root
 */
function typeName(type, schema, root) {
  if (type === "array") return schema["items"] ? `list of ${typeOf(schema["items"], root)}` : "list";
  if (type === "object") {
    return isSchema(schema["additionalProperties"])
      ? `map of ${typeOf(schema["additionalProperties"], root)}`
      : "object";
  }
  if (type === "integer" || type === "number") return `${type}${range(schema)}`;
  return type;
}

/** @param {Schema} schema */
function range(schema) {
  const min = schema["minimum"] ?? schema["exclusiveMinimum"];
  const max = schema["maximum"] ?? schema["exclusiveMaximum"];
  const from = typeof min === "number" && min > Number.MIN_SAFE_INTEGER;
  const to = typeof max === "number" && max < TECHNICAL_MAXIMUM;
  const isExclusive = schema["exclusiveMinimum"] !== undefined;
  const lower = `${isExclusive ? ">" : "≥"}${min}`;
  if (from && to) return isExclusive ? ` ${lower}, ≤${max}` : ` ${min}–${max}`;
  if (from) return ` ${lower}`;
  return to ? ` ≤${max}` : "";
}

/**
 * Describes the forms of a whole configuration that are not an object with options, such as a bare string.
 * @param {Schema} schema
 */
export function describeForms(schema) {
  /** @param {Schema} form */
  const describe = (form) => [typeOf(form, schema), form["description"]].filter(Boolean).map(sentence).join(" ");

  if (optionsOf(schema).length === 0) {
    return ["object", "any"].includes(typeOf(schema, schema)) ? "It takes no options." : `Type: ${describe(schema)}`;
  }
  return alternatives(schema)
    .filter((form) => form !== schema && form["type"] !== "null" && !resolve(form, schema)["properties"])
    .map((form) => `Shorthand: ${describe(form)}`)
    .join("\n\n");
}

/**
 * @param {Schema} schema
 * @returns {Schema[]}
 */
function alternatives(schema) {
  return schema["anyOf"] ?? schema["oneOf"] ?? schema["allOf"] ?? [schema];
}

/**
 * @param {Schema} node
 * @param {Schema} root
 * @returns {Schema}
 */
function resolve(node, root) {
  const reference = node["$ref"];
  if (typeof reference !== "string") return node;
  const steps = reference.replace(/^#\/?/, "").split("/").filter(Boolean);
  return (
    steps.reduce((/** @type {any} */ at, step) => at?.[step.replaceAll("~1", "/").replaceAll("~0", "~")], root) ?? {}
  );
}

/** @param {unknown} value */
function isSchema(value) {
  return typeof value === "object" && value !== null;
}

/**
 * Formats a value, with quotes if whitespace would be invisible.
 * @param {unknown} value
 */
function text(value) {
  return typeof value === "string" && /^\S(.*\S)?$/.test(value) ? value : JSON.stringify(value);
}
