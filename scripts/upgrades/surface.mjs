// Lists the names that users' programs depend on, from the generated API reports, schemas and reference pages.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Maps each name, preceded by its owners and separated from them by spaces, to its default or an empty string.
 * @typedef {Record<string, string>} Surface
 */

/** Follows a default that was read from the description of an option. */
export const DESCRIBED = " (as described)";

/** The reports of the other entries may change in any version. See docs/stability.md. */
const STABLE_REPORTS = ["index", "plugin", "tables", "commands"];
const DECLARATION =
  /^export (?:\w+ )*?(?:class|const|enum|function|interface|namespace|type|\{(?: \w+ as)?) (\w+)(?: = (\S+);)?/;
const MEMBER = /^((?: {4})+)(?:(?:abstract|get|protected|readonly|set|static) )*(\w+)\??[(:<]/;
/** The keywords of a JSON Schema whose values describe the same option, or its items. */
const SUBSCHEMAS = ["anyOf", "oneOf", "allOf", "then", "else", "items", "additionalProperties"];

/**
 * @param {string} root a clone of the repository
 * @returns {Surface}
 */
export function surfaceOf(root) {
  /** @type {Surface} */
  const surface = {};
  const read = (/** @type {string} */ path) =>
    existsSync(join(root, path)) ? readFileSync(join(root, path), "utf8") : "";

  for (const name of readdirSync(join(root, "packages"))) {
    for (const entry of STABLE_REPORTS) {
      const specifier = entry === "index" ? `@mqb/${name}` : `@mqb/${name}/${entry}`;
      addReport(surface, specifier, read(`packages/${name}/api/${entry}.api.md`));
    }
  }

  for (const name of readdirSync(join(root, "plugins"))) {
    const plugin = JSON.parse(read(`plugins/${name}/schema.json`) || "{}");
    for (const kind of ["endpoints", "middlewares", "stores", "schemes"]) {
      for (const [component, { aliases = [], schema, ...sides }] of Object.entries(plugin[kind] ?? {})) {
        for (const side of ["input", "output"]) if (sides[side]) surface[`${kind} ${component} ${side}`] = "";
        for (const alias of aliases) surface[`${kind} ${alias}`] = "";
        addSchema(surface, `${kind} ${component}`, schema ?? {});
      }
    }
  }

  // The other definitions repeat the schemas of the plugins.
  const configuration = JSON.parse(read("docs/reference/mqb.schema.json"));
  for (const schema of [configuration, configuration.$defs.route]) addSchema(surface, "configuration", schema);

  addCommands(surface, read("docs/reference/cli.md"));
  for (const [, code] of read("docs/reference/errors.md").matchAll(/^(?:### |- \*\*)(MQB_\w+)/gm))
    surface[`errors ${code}`] = "";
  return surface;
}

/**
 * Adds the exports of an API report, the values of its constants, and the members of its types.
 * @param {Surface} surface
 * @param {string} specifier
 * @param {string} report
 */
function addReport(surface, specifier, report) {
  /** @type {string[]} the names that enclose the current line */
  let owners = [];
  for (const line of report.split("\n")) {
    const [, declared, value = ""] = DECLARATION.exec(line) ?? [];
    const [, indent = "", member] = MEMBER.exec(line) ?? [];
    if (declared) owners = [declared];
    else if (member && owners.length > 0) owners = [...owners.slice(0, indent.length / 4), member];
    else if (line === "") owners = [];

    if (!declared && !(member && owners.length > 0)) continue;
    surface[specifier] = "";
    surface[[specifier, ...owners].join(" ")] = line.startsWith("export const") ? value : "";
  }
}

/**
 * Adds an option with its default, its choices and its nested options.
 * @param {Surface} surface
 * @param {string} name
 * @param {any} schema
 */
function addSchema(surface, name, schema) {
  // A default that depends on other options is only in the description.
  const [, described = ""] = /\bDefault: (`[^`]*`|\d+)/.exec(schema.description ?? "") ?? [];
  surface[name] ||= "default" in schema ? JSON.stringify(schema.default) : described && described + DESCRIBED;

  for (const choice of schema.enum ?? [schema.const]) if (typeof choice === "string") surface[`${name} ${choice}`] = "";
  for (const [option, nested] of Object.entries(schema.properties ?? {})) {
    if (typeof nested === "object") addSchema(surface, `${name} ${option}`, nested);
  }
  for (const nested of SUBSCHEMAS.flatMap((keyword) => schema[keyword] ?? [])) {
    if (typeof nested === "object") addSchema(surface, name, nested);
  }
}

/**
 * Adds the commands, their flags and the environment variables.
 * @param {Surface} surface
 * @param {string} page
 */
function addCommands(surface, page) {
  let command = "mqb";
  for (const line of page.split("\n")) {
    if (line.startsWith("## ")) {
      command = line.startsWith("## mqb ") ? line.slice("## ".length) : "mqb";
      surface[command] = "";
    }

    const [, usage = "", description = ""] = /^(?:- \*\*|\| )`(.*?)`(.*)/.exec(line) ?? [];
    const value = /\bdefault: ([^;)]*)/.exec(description)?.[1] ?? "";
    for (const [name] of usage.matchAll(/(?<![\w<-])--?[\w-]+|^[A-Z_]+$/g)) surface[`${command} ${name}`] = value;
    for (const [, variable] of description.matchAll(/\benv: (\w+)/g)) surface[`mqb ${variable}`] ??= "";
  }
}
