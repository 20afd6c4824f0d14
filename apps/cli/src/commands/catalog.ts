import { type Field, type OutputOf, operations } from "@mqb/host";
import { Argument } from "commander";
import { CONFIG_OPTIONS, defineCommand, JSON_OPTION } from "../command.ts";
import { EXIT } from "../exit.ts";
import { columns, indent } from "../format.ts";

type Catalog = OutputOf<typeof operations.describe>;
type PluginInfo = OutputOf<typeof operations.pluginsInfo>[number];

const OPTIONS = [...CONFIG_OPTIONS, JSON_OPTION];

export const list = defineCommand({
  name: "list",
  summary: "List the installed endpoints and middlewares",
  options: OPTIONS,
  examples: ["mqb list"],
  async run({ host, output }) {
    output.print(await host.execute(operations.describe, {}), ({ endpoints, middlewares }) => {
      const section = (title: string, rows: readonly string[][]): string[] => [
        `${title}:`,
        ...indent(columns(rows)),
        "",
      ];
      const inCategory = (category: string): string[][] =>
        endpoints.filter((entry) => entry.category === category).map(({ scheme, summary }) => [scheme, summary]);
      return [
        ...[...new Set(endpoints.map(({ category }) => category))].flatMap((name) => section(name, inCategory(name))),
        ...section(
          "middlewares",
          middlewares.map(({ name, summary }) => [name, summary]),
        ),
        "Run `mqb describe NAME` for the parameters of an entry.",
      ];
    });
  },
});

export const describe = defineCommand({
  name: "describe",
  summary: "Show the URI syntax and parameters of an endpoint or middleware",
  arguments: [new Argument("<name>", "a URI scheme, an alias, an endpoint type or a middleware")],
  options: OPTIONS,
  examples: ["mqb describe file", "mqb describe retry --json"],
  async run({ args: [name], host, output }) {
    output.print(await host.execute(operations.describe, { name }), renderCatalog);
  },
});

function renderCatalog({ endpoints, middlewares }: Catalog): string[] {
  const entry = (
    title: string,
    attributes: Record<string, string>,
    params: Catalog["middlewares"][number]["params"],
  ) => {
    const rows = params.map(({ name, type, required, default: fallback, description }) => {
      const scalar = fallback !== undefined && typeof fallback !== "object";
      const defaultNote = scalar ? `, default ${JSON.stringify(fallback)}` : "";
      const suffix = required ? ", required" : defaultNote;
      return [name, `${description} (${type}${suffix})`.replace(/\s+/g, " ").trim()];
    });
    const details = Object.entries(attributes).flatMap(([key, value]) => (value ? [[`${key}:`, value]] : []));
    return [
      "",
      title,
      ...indent([...columns(details), ...(rows.length > 0 ? ["parameters:"] : []), ...indent(columns(rows))]),
    ];
  };
  return [
    ...endpoints.flatMap(({ scheme, summary, category, endpoint, aliases, uri, example, unknown_params, params }) => {
      const unknown = unknown_params === "rejected" ? "rejected" : "passed to the driver";
      const attributes = { endpoint, category, aliases: aliases.join(", "), uri, example, "other parameters": unknown };
      return entry(`${scheme}: ${summary}`, attributes, params);
    }),
    ...middlewares.flatMap(({ name, summary, spec, params }) =>
      entry(`${name} (middleware): ${summary}`, { spec }, params),
    ),
  ].slice(1);
}

export const pluginsList = defineCommand({
  name: "plugins list",
  summary: "List the available plugins and what they provide",
  description:
    "Plugins are discovered in this order: `plugins:` and --plugin; the dependencies of the package.json nearest to the configuration; those bundled with mqb; the directories of MQB_PLUGIN_DIR; the packages installed next to mqb, for example with `npm install -g`. The exit code is 1 if a manifest is unusable.",
  isDefault: true,
  options: OPTIONS,
  examples: ["mqb plugins list"],
  async run({ host, output }) {
    const plugins = await host.execute(operations.pluginsList, {});
    output.print(plugins, () =>
      plugins.flatMap((plugin) => [
        heading(plugin),
        ...(["endpoints", "middlewares", "stores", "schemes", "problem"] as const)
          .filter((key) => plugin[key]?.length)
          .map((key) => `  ${key.padEnd(12)}${[plugin[key]].flat().join(", ")}`),
      ]),
    );
    return plugins.some(({ problem }) => problem) ? EXIT.failed : EXIT.ok;
  },
});

export const pluginsInfo = defineCommand({
  name: "plugins info",
  summary: "Show the configuration fields of a plugin or one of its components",
  arguments: [new Argument("<name>", "a package, endpoint, middleware, store or URI scheme")],
  options: OPTIONS,
  examples: ["mqb plugins info file", "mqb plugins info dlq --json"],
  async run({ args: [name = ""], host, output }) {
    output.print(await host.execute(operations.pluginsInfo, { name }), (plugins) => plugins.flatMap(renderPlugin));
  },
});

function heading({
  name,
  version,
  origin,
  location,
}: Pick<PluginInfo, "name" | "version" | "origin" | "location">): string {
  return `${name}${version ? ` ${version}` : ""}  (${origin}, ${location})`;
}

function renderPlugin(plugin: PluginInfo): string[] {
  const components = (["endpoint", "middleware"] as const).flatMap((kind) =>
    Object.entries(plugin[`${kind}s`]).flatMap(([name, { input, output, aliases, description, type, fields }]) => {
      const sides = [input && "input", output && "output"].filter(Boolean).join(" and ");
      const value = type === "map" || type === "any" ? "no fields" : `written as ${type}`;
      return [
        "",
        `${kind} ${name}  (${sides}${aliases.length > 0 ? `; aliases: ${aliases.join(", ")}` : ""})`,
        `  ${description}`,
        ...indent(fields.length > 0 ? fields.flatMap(renderField) : [value], 4),
      ];
    }),
  );
  return [
    heading(plugin),
    ...components,
    ...Object.entries(plugin.stores).map(
      ([name, { description, durable }]) => `\nstore ${name}:  ${description}${durable ? "" : " (not durable)"}`,
    ),
    ...Object.entries(plugin.schemes).map(
      ([name, { endpoint }]) => `\nscheme ${name}:  selects the endpoint ${endpoint}`,
    ),
  ];
}

function renderField(field: Field): string[] {
  const { path, type, required, description, aliases, secret, deprecated, examples } = field;
  const fallback = field.default === undefined ? "" : `, default ${JSON.stringify(field.default)}`;
  const example = (value: unknown): string =>
    typeof value === "string" && /^[\x20-\x7e]+$/.test(value) ? value : JSON.stringify(value);
  const notes = [
    description,
    aliases.length > 0 ? `Aliases: ${aliases.join(", ")}.` : "",
    secret ? "Secret." : "",
    deprecated ? "Deprecated." : "",
    examples.length > 0 ? `Example: ${examples.map(example).join(", ")}` : "",
  ];
  return [`${path}  ${type}${required ? ", required" : fallback}`, ...indent(notes.filter(Boolean), 4)];
}
