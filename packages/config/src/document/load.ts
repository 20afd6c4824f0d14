import { readFile } from "node:fs/promises";
import { decodeText } from "@mqb/sdk/unstable";
import { configErrors } from "../errors.ts";
import { variableSecrets } from "../redact/variable-secrets.ts";
import { readApp } from "./app.ts";
import { createExcerpts, textLeaves } from "./excerpt.ts";
import { type LocatedValue, overlay, override } from "./override.ts";
import { type ParsedText, parseText } from "./parse.ts";
import { type DocumentProblem, inDocumentOrder } from "./problem.ts";
import type { NamedEndpoint } from "./publishers.ts";
import type { RawRoute } from "./routes.ts";
import type { AppSettings } from "./settings.ts";
import {
  entriesOf,
  locate,
  locationAt,
  NO_CHILDREN,
  type Source,
  type SourceNode,
  type SourceText,
  type SourceValue,
} from "./source-map.ts";
import type { Environment } from "./substitute.ts";
import { unmark } from "./verbatim.ts";

/** A parsed configuration with variables substituted. Its routes are not validated yet. */
export interface Configuration {
  readonly settings: AppSettings;
  readonly routes: readonly RawRoute[];
  /** Named endpoints for `ref`. */
  readonly publishers: readonly NamedEndpoint[];
  /** The whole document as plain values. Substituted values are still strings. */
  readonly document: unknown;
  /** The source map of the merged document. */
  readonly sourceMap: SourceNode;
  /** Whether any value contains a substituted variable. */
  readonly hasSubstitutions: boolean;
  /** The source map of each source, including values that later sources override. */
  readonly sourceMaps: readonly SourceNode[];
  /** Syntax and top-level problems. If any is an error, `routes` may be incomplete. */
  readonly problems: readonly DocumentProblem[];
  /** In ascending order of precedence. Override variables come last. */
  readonly sources: readonly Source[];
  /** Values of the variables that have a secret name or are used in secret fields. The host adds those of files. */
  readonly secrets: readonly string[];
}

/**
 * Reads a configuration file: JSON if its name ends in `.json`, otherwise YAML.
 * @throws A `config` error if the file cannot be read or is not UTF-8 text.
 */
export async function readSource(path: string): Promise<SourceText> {
  let text: string;
  try {
    text = decodeText(await readFile(path));
  } catch (error) {
    // No cause: the system error would only repeat the reason and path.
    throw configErrors.CANNOT_READ({ path, reason: reasonOf(error as NodeJS.ErrnoException) });
  }
  return { name: path, text, format: /\.json$/i.test(path) ? "json" : "yaml" };
}

function reasonOf({ code, message }: NodeJS.ErrnoException): string {
  if (code === "ENOENT") return "there is no such file";
  return code === "EISDIR" ? "it is a folder" : message.replace(/, \w+ '.*'$/s, "");
}

/**
 * Parses and merges sources in order, then applies the `MQB__A__B__C` environment variables. Never throws: errors are
 * returned as problems with a location.
 */
export function loadConfiguration(
  sources: readonly (SourceText | SourceValue)[],
  environment: Environment,
): Configuration {
  const problems: DocumentProblem[] = [];
  const referenced = new Set<string>();
  const trees: SourceNode[] = [];
  let document: LocatedValue = { value: undefined, sourceNode: EMPTY_SOURCE_MAP };
  for (const source of sources) {
    const parsed = "text" in source ? parseText(source, environment) : locateValue(source);
    problems.push(...parsed.problems);
    trees.push(parsed.sourceNode);
    for (const name of parsed.variables) referenced.add(name);
    // An empty source contributes no values but still serves as the location of problems.
    if (document.sourceNode === EMPTY_SOURCE_MAP) document = { ...document, sourceNode: parsed.sourceNode };
    document = overlay(document, { value: parsed.value ?? undefined, sourceNode: parsed.sourceNode });
  }
  const overridden = override(document, environment, referenced);
  const { sourceNode } = overridden;
  const app = readApp(overridden.value, sourceNode);
  // Only routes and named endpoints keep their marks, until their schemas are known.
  const value = unmark(overridden.value);
  const located = app.problems.map((problem) => ({ ...problem, at: locate(sourceNode, problem.path) }));
  const all = [...sources, ...overridden.sources];
  const found = inDocumentOrder([...problems, ...overridden.problems, ...located], all);
  return {
    settings: unmark(app.settings),
    routes: app.routes,
    publishers: app.publishers,
    document: value,
    sourceMap: sourceNode,
    hasSubstitutions: referenced.size > 0 || overridden.sources.length > 0,
    sourceMaps: trees,
    problems: found.map(createExcerpts(() => trees.flatMap(textLeaves))),
    sources: all,
    secrets: referenced.size === 0 ? [] : variableSecrets(value, sourceNode, environment),
  };
}

const EMPTY_SOURCE_MAP: SourceNode = {
  source: { name: "(no configuration)", text: "", format: "yaml" },
  value: 0,
  children: NO_CHILDREN,
};

const MAX_DEPTH = 100;

/** Builds a source map for a configuration that was passed as an object. */
function locateValue(source: SourceValue): ParsedText {
  const variables = new Set<string>();
  try {
    return { value: source.value, sourceNode: buildSourceMap(source.value, source, 0), problems: [], variables };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    const message = `values are nested more than ${MAX_DEPTH} deep, or are circular`;
    const problem = {
      level: "error" as const,
      code: "MQB_CONFIG_LIMIT_EXCEEDED",
      path: [],
      message,
      at: locationAt(source, 0),
    };
    return { sourceNode: { source, value: 0, children: NO_CHILDREN }, problems: [problem], variables };
  }
}

function buildSourceMap(value: unknown, source: SourceValue, depth: number): SourceNode {
  if (depth > MAX_DEPTH) throw new RangeError("too deep");
  const entries = entriesOf(value);
  if (entries.length === 0) return { source, value: 0, children: NO_CHILDREN };
  const children = new Map(entries.map(([key, item]) => [key, { ...buildSourceMap(item, source, depth + 1), key: 0 }]));
  return { source, value: 0, children };
}
