import { existsSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type Configuration, loadConfiguration, readSource, type SourceText, type SourceValue } from "@mqb/config";
import { isMap } from "@mqb/core";
import type { HostContext } from "../context.ts";
import { hostErrors } from "../errors.ts";

const DEFAULT_FILE = "config.yml";
const DEFAULT_FILES = [
  DEFAULT_FILE,
  "mqb.yaml",
  "mqb.yml",
  ...["ts", "mts", "js", "mjs"].map((extension) => `mqb.config.${extension}`),
];

const ESCAPE = /(?:%|\\x)[\da-fA-F]{2}|\\u[\da-fA-F]{4}|\\U[\da-fA-F]{8}/g;
const MAX_ESCAPE_DEPTH = 16;
const MAX_SUBMITTED_LENGTH = 128 * 1024;
const MAX_SUBMITTED_VALUES = 3000;

/** A parsed configuration and its origin. */
export interface ConfigurationDocument {
  readonly configuration: Configuration;
  /** The directory from which plugins are resolved: that of the file, or the working directory. */
  readonly folder: string;
  /** The name used in messages. */
  readonly name: string;
  /** The absolute path of the main file, which need not exist. */
  readonly file?: string;
}

/**
 * Reads the host's configuration. A file that was named explicitly must exist unless there is another source.
 * @throws A `config` error if a file cannot be read.
 */
export async function readConfiguration({
  source,
  cwd,
  environment,
}: Pick<HostContext, "source" | "cwd" | "environment">): Promise<ConfigurationDocument> {
  if (source.file === "") throw hostErrors.INVALID_INPUT({ message: "--config is empty: expected a file name" });
  const variable = (name: string): string | undefined => environment[name] || undefined;
  const inline = (optionValue: string | undefined, flag: string, name: string): SourceText | undefined => {
    const text = optionValue ?? variable(name);
    return text === undefined ? undefined : { name: optionValue === undefined ? name : flag, text, format: "yaml" };
  };
  const exists = (path: string): boolean => existsSync(resolve(cwd, path));

  const named = source.file ?? variable("CONFIG_FILE");
  const main = named ?? source.defaultFile ?? findDefaultFile(cwd);
  const overlay = inline(source.text, "--config-str", "CONFIG_STRING");
  const initialText = inline(source.initialText, "--init-config-str", "INIT_CONFIG_STRING");
  const initialFile = source.initialFile ?? variable("INIT_CONFIG_FILE");
  const file = exists(main) ? main : (initialFile ?? (initialText || overlay ? undefined : named));
  const base = file === undefined ? initialText : await readFile(resolve(cwd, file), file);
  const sources = [base, overlay].filter((one) => one !== undefined);
  return {
    configuration: loadConfiguration(sources, environment),
    folder: file === undefined ? cwd : dirname(resolve(cwd, file)),
    name: sources[0]?.name ?? "the configuration",
    file: resolve(cwd, main),
  };
}

/** The first default file that exists in a directory, or the name of the first one. */
export function findDefaultFile(cwd: string): string {
  return DEFAULT_FILES.find((file) => existsSync(resolve(cwd, file))) ?? DEFAULT_FILE;
}

/** The absolute paths from which the configuration is or could be read. */
export function configurationFiles({
  source,
  cwd,
  environment,
}: Pick<HostContext, "source" | "cwd" | "environment">): string[] {
  const named = [source.file, source.initialFile, environment["CONFIG_FILE"], environment["INIT_CONFIG_FILE"]];
  return [...named, source.defaultFile, ".env"].flatMap((file) => (file ? resolve(cwd, file) : []));
}

/**
 * Parses a configuration that a caller submitted. It sees only the `variables` that the caller submitted too.
 * @throws A `config` error if it lists plugins, which would let the caller load code, or reads the server's
 * variables or files.
 */
export function parseSubmitted(
  text: string,
  cwd: string,
  variables: Readonly<Record<string, string>> = {},
): ConfigurationDocument {
  const name = "the submitted configuration";
  const tooLarge = (limit: string): Error =>
    hostErrors.INVALID_INPUT({ message: `${name} is too large: it has more than ${limit}; use mqb check on a file` });
  // Parsing and checking block the routes of this process.
  const values = new Map(Object.entries(variables).filter(([key]) => !/^MQB__/i.test(key)));
  const references = text.length > MAX_SUBMITTED_LENGTH ? [] : [...text.matchAll(/\$\{?(\w+)/g)];
  const length = references.reduce((sum, [, key]) => sum + (values.get(key!)?.length ?? 0), text.length);
  if (length > MAX_SUBMITTED_LENGTH) throw tooLarge(`${MAX_SUBMITTED_LENGTH} characters`);
  const used = references.flatMap(([, key]) => (values.has(key!) ? [[key!, values.get(key!)!] as const] : []));
  const configuration = loadConfiguration([{ name, text, format: "yaml" }], Object.fromEntries(used));
  if (countValues(configuration.document) > MAX_SUBMITTED_VALUES) throw tooLarge(`${MAX_SUBMITTED_VALUES} values`);
  if (configuration.settings.plugins.length > 0)
    throw hostErrors.INVALID_INPUT({ message: `${name} must not contain "plugins"` });
  if (readsServer(configuration.document)) {
    const message = `${name} must not read variables or files with \${env:…}, \${file:…} or a URI parameter`;
    throw hostErrors.INVALID_INPUT({ message });
  }
  return { configuration, folder: cwd, name };
}

/** Counts an aliased value each time that it is used. */
function countValues(value: unknown): number {
  if (typeof value !== "object" || value === null) return 1;
  return Object.values(value).reduce<number>((sum, member) => sum + countValues(member), 1);
}

/** Plugins resolve these references when they validate their options. */
function readsServer(value: unknown): boolean {
  if (typeof value === "object" && value !== null) return Object.entries(value).flat().some(readsServer);
  if (typeof value !== "string") return false;
  // The brace is optional, because a noncharacter can stand for it until the route is expanded.
  return /\$\{?(?:env|file):|[?&](?:body|config)[_-]file=/i.test(withoutEscapes(value));
}

/**
 * URI parameters are percent-encoded and can contain JSON, YAML or other URIs, nested to any depth. Decodes all layers,
 * then removes whatever a parser could treat as whitespace or as a line continuation.
 */
function withoutEscapes(text: string): string {
  const decode = (sequence: string): string =>
    String.fromCharCode(Math.min(0xff, Number.parseInt(sequence.replace(/^%|^\\./, ""), 16)));
  let decoded = text;
  for (let depth = 0; depth < MAX_ESCAPE_DEPTH; depth++) {
    const next = decoded.replace(/\\+/g, "\\").replace(ESCAPE, decode);
    if (next === decoded) return decoded.replace(/\\[tnrfv_NLP]?|[^!-~]/g, "");
    decoded = next;
  }
  throw hostErrors.INVALID_INPUT({ message: "the submitted configuration must not nest escapes this deeply" });
}

/** Whether a default file or an environment variable provides a configuration. */
export function isConfigured(cwd: string, environment: NodeJS.ProcessEnv): boolean {
  const isSource = (name: string): boolean => /^(?:MQB__|(?:INIT_)?CONFIG_(?:FILE|STRING)$)/.test(name);
  const inEnvironment = Object.entries(environment).some(([name, value]) => isSource(name) && value);
  return inEnvironment || DEFAULT_FILES.some((file) => existsSync(resolve(cwd, file)));
}

async function readFile(path: string, name: string): Promise<SourceText | SourceValue> {
  if (!/\.[mc]?[jt]s$/i.test(path) || !existsSync(path)) return { ...(await readSource(path)), name };
  const exported = await importDefault(path).catch((error: unknown) => {
    throw hostErrors.CONFIG_MODULE({ path: name, reason: (error as Error).message });
  });
  if (!isMap(exported))
    throw hostErrors.CONFIG_MODULE({ path: name, reason: "its default export is not a configuration" });
  // `defineConfig` calls named endpoints `endpoints`; the document format calls them `publishers`.
  const { endpoints, ...rest } = exported;
  return { name, value: endpoints === undefined ? rest : { ...rest, publishers: endpoints } };
}

/** A modified file is imported again, but the modules that it imports are not. */
async function importDefault(path: string): Promise<unknown> {
  const url = pathToFileURL(path).href;
  const stripsTypes = (process.features as { readonly typescript?: unknown }).typescript;
  if (/\.m?ts$/i.test(path) && !stripsTypes) {
    const { createJiti } = await import("jiti");
    return await createJiti(url, { moduleCache: false }).import(path, { default: true });
  }
  const module = (await import(`${url}?changed=${statSync(path).mtimeMs}`)) as { readonly default?: unknown };
  return module.default;
}
