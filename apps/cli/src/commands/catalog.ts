import { type Field, type OutputOf, operations } from "@mqb/host";
import { Argument, Option } from "commander";
import { CONFIG_OPTIONS, defineCommand, JSON_OPTION } from "../command.ts";
import { EXIT } from "../exit.ts";
import { columns, indent, plural, terminalWidth, wrap } from "../format.ts";

type Catalog = OutputOf<typeof operations.describe>;
type Entry = Pick<Catalog["middlewares"][number], "examples" | "params" | "yaml">;
type Param = Entry["params"][number];
type PluginInfo = OutputOf<typeof operations.pluginsInfo>[number];

const OPTIONS = [...CONFIG_OPTIONS, JSON_OPTION];

/** Without `--all`, a description fits on a screen of this size. */
const SCREEN = { lines: 40, columns: 100 };
const BRIEF_COMMANDS = 3;

export const list = defineCommand({
  name: "list",
  summary: "List sources, targets and steps",
  options: OPTIONS,
  examples: ["mqb list"],
  async run({ host, output }) {
    output.print(await host.execute(operations.catalog, {}), ({ endpoints, middlewares }) => {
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
          "steps",
          middlewares.map(({ name, summary }) => [name, summary]),
        ),
        "Run `mqb describe NAME` for the examples and options of an entry.",
      ];
    });
  },
});

export const describe = defineCommand<{ readonly all?: true }>({
  name: "describe",
  summary: "Show the options and examples of one of them",
  description: "It describes a source, target or step that `mqb list` shows.",
  arguments: [new Argument("<name>", "a name from `mqb list`, or another URI scheme or endpoint type")],
  options: [new Option("--all", "show every example and option, with types and defaults"), ...OPTIONS],
  examples: ["mqb describe postgres", "mqb describe csv --all", "mqb describe retry --json"],
  async run({ args: [name = ""], options, host, output, runtime }) {
    // In a pipe each option stays on one line, for grep.
    const width = terminalWidth(runtime.environment) ?? Infinity;
    const render = options.all ? renderAll : renderBrief;
    output.print(await host.execute(operations.describe, { name }), (catalog) =>
      pagesOf(catalog)
        .flatMap((page) => ["", ...render(page, width)])
        .slice(1),
    );
  },
});

/** What `mqb describe` shows of one endpoint or middleware. */
interface Page extends Entry {
  readonly name: string;
  readonly title: string;
  readonly syntax: Readonly<Record<string, string>>;
  /** Shown only with `--all`. */
  readonly details?: Readonly<Record<string, string>>;
}

function pagesOf({ endpoints, middlewares }: Catalog): Page[] {
  return [
    ...endpoints.map((entry) => {
      const { scheme, summary, category, endpoint, aliases, uri, example, unknown_params } = entry;
      const unknown = unknown_params === "rejected" ? "" : "passed to the driver or server, if it accepts them";
      const details = {
        example: entry.examples.length > 0 ? "" : example,
        "type in mq-bridge syntax": endpoint,
        category,
        aliases: aliases.join(", "),
        "other parameters": unknown,
      };
      return { ...entry, name: scheme, title: `${scheme}: ${summary}`, syntax: { uri }, details };
    }),
    ...middlewares.map((entry) => ({
      ...entry,
      title: `${entry.name} (step): ${entry.summary}`,
      syntax: { "after a uri": entry.spec },
    })),
  ];
}

function renderAll(page: Page, width: number): string[] {
  const groups = [...new Set(page.params.map(({ group }) => group))].flatMap((group) => {
    const rows = page.params.filter((param) => param.group === group).map(paramRow);
    return block(group, wrappedColumns(rows, width - 4));
  });
  return [...renderIntroduction(page, width), ...groups];
}

/** The first examples, and as many of the common options as fit on the screen. */
function renderBrief(page: Page, width: number): string[] {
  const topLevel = page.params.filter(({ name }) => !/[.[]/.test(name));
  const common = page.params.filter(({ group }) => group === "common");
  const useful = new Set([...topLevel.filter(({ required }) => required), ...(common.length > 0 ? common : topLevel)]);
  const hasListedParent = ({ name }: Param): boolean => common.some((parent) => name.startsWith(`${parent.name}.`));
  const rows = [...useful].filter((param) => !hasListedParent(param)).map(briefRow);

  const brief = { ...page, examples: page.examples.slice(0, BRIEF_COMMANDS), details: {} };
  const footer = `Run \`mqb describe ${page.name} --all\` for the full description (${plural(page.params.length, "option")}).`;
  const render = (lineWidth: number): string[] => [
    ...renderIntroduction(brief, lineWidth),
    ...block("common options", wrappedColumns(rows, lineWidth - 4)),
    ...(page.params.length > 0 ? ["", ...wrap(footer, lineWidth)] : []),
  ];

  // The real width does not decide this, so that every terminal shows the same options.
  while (rows.length > 1 && screenLines(render(SCREEN.columns)) > SCREEN.lines) rows.pop();
  return render(width);
}

/** Commands are left whole, so the terminal breaks a long one. */
function screenLines(lines: readonly string[]): number {
  return lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / SCREEN.columns)), 0);
}

function renderIntroduction({ title, yaml, examples, syntax, details }: Page, width: number): string[] {
  const commands = examples.flatMap(({ description, command }) => [
    ...wrap(description, width - 6, 0).map((line) => `# ${line}`),
    command,
  ]);
  const attributes = Object.entries({ ...syntax, ...details }).flatMap(([key, value]) =>
    value ? [[`${key}:`, value]] : [],
  );
  return [
    ...wrap(title, width),
    ...block("in mqb.yaml", yaml.trimEnd().split("\n")),
    ...block("examples", commands),
    ...(attributes.length > 0 ? ["", ...indent(wrappedColumns(attributes, width - 2))] : []),
  ];
}

function block(title: string, lines: readonly string[]): string[] {
  return lines.length > 0 ? indent(["", `${title}:`, ...indent(lines)]) : [];
}

/** It omits the default, which is that of the long form and may differ in a short route. */
function briefRow({ name, description, values, side }: Param): string[] {
  const [sentence = ""] = description.replace(/\s+/g, " ").split(/(?<=\.) (?=[A-Z`])/);
  const notes = [values?.join(", "), side && (side === "input" ? "source only" : "target only")].filter(Boolean);
  return [name, notes.length > 0 ? `${sentence} (${notes.join("; ")})`.trim() : sentence];
}

/** Aligns names and their descriptions, and wraps each description within its column. */
function wrappedColumns(rows: readonly string[][], width: number): string[] {
  const nameWidth = Math.max(0, ...rows.map(([name = ""]) => name.length)) + 2;
  const lines = rows.flatMap(([name = "", text = ""]) =>
    wrap(text, width - nameWidth, 0).map((line, index) => [index === 0 ? name : "", line]),
  );
  return columns(lines);
}

function paramRow({ name, type, required, default: fallback, description, group, side }: Param) {
  const role = side && (side === "input" ? "source" : "target");
  const notes = [
    type,
    required && "required",
    !required && fallback !== undefined && typeof fallback !== "object" && `default ${JSON.stringify(fallback)}`,
    role && !group.startsWith(role) && `${role} only`,
  ];
  return [name, `${description} (${notes.filter(Boolean).join(", ")})`.replace(/\s+/g, " ").trim()];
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
