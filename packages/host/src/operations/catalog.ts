import { properName } from "@mqb/config";
import { isMap, type Plugin } from "@mqb/core";
import { type ConfigSchema, type EndpointDefinition, jsonSchemaOf, type SchemeDefinition } from "@mqb/core/plugin";
import * as z from "zod";
import { availablePlugins } from "../configuration/load.ts";
import type { HostContext } from "../context.ts";
import { defineOperation, verbatim } from "../operation.ts";
import type { FoundPlugin } from "../plugins/discover.ts";
import { endpointExample, middlewareExample } from "../plugins/example-route.ts";
import { fieldSchema } from "../plugins/fields.ts";
import { importPlugin } from "../plugins/load.ts";
import { type GeneralGroup, groupedFields } from "../plugins/option-groups.ts";
import { unknownName } from "./plugins.ts";

const CATEGORIES = ["broker", "database", "storage", "http", "structural", "extension"] as const;

/** The categories of the endpoint types that mq-bridge defines. Other types are `structural` or `extension`. */
const ENDPOINTS_BY_CATEGORY: Readonly<Record<string, readonly string[]>> = {
  broker: ["amqp", "aws", "ibmmq", "kafka", "memory", "mqtt", "nats", "redis_streams", "zeromq"],
  database: ["clickhouse", "mongodb", "mysql_cdc", "postgres_cdc", "sled", "sqlx"],
  storage: ["dir_spool", "file", "object_store"],
  http: [
    "download",
    "elasticsearch",
    "grpc",
    "http",
    "http_bulk",
    "meilisearch",
    "openai_chat",
    "openai_embeddings",
    "qdrant",
    "typesense",
    "websocket",
  ],
  structural: ["null", "response", "static", "stream_buffer"],
};

const SQL_FEATURES = "exports, cursors, queues, inserts, upserts, mirrors and lookups";

/** The schemes that `mqb list` shows for the endpoint types that serve several systems, each with its own summary. */
const SYSTEMS: ReadonlyMap<string, string> = new Map([
  ["postgres", `PostgreSQL tables: ${SQL_FEATURES}`],
  ["mysql", `MySQL tables: ${SQL_FEATURES}`],
  ["mariadb", `MariaDB tables: ${SQL_FEATURES}`],
  ["sqlite", `Tables of a SQLite file: ${SQL_FEATURES}`],
  ["sqs", "Amazon SQS queues"],
  ["sns", "Amazon SNS topics, as a target"],
  ["s3", "Objects in Amazon S3 or a compatible store"],
  ["gs", "Objects in Google Cloud Storage"],
  ["az", "Objects in Azure Blob Storage"],
  ["local-store", "A local directory that is read and written like a bucket"],
]);

const paramsSchema = z.array(
  fieldSchema
    .pick({ type: true, required: true, values: true, default: true, description: true, side: true })
    .extend({ name: z.string(), group: z.string().describe("`common`, a role such as `connection`, or a mode") }),
);
const examplesSchema = z.array(z.object({ description: z.string(), command: z.string() }));
const yamlSchema = z.string().describe("A configuration with one route that uses it");
type Params = z.input<typeof paramsSchema>;

const endpointSchema = z.object({
  scheme: z.string().describe("The URI scheme, or the endpoint type if it has no URI form"),
  endpoint: z.string().describe("The key in a configuration"),
  category: z.enum(CATEGORIES),
  summary: z.string(),
  examples: examplesSchema,
  yaml: yamlSchema,
  aliases: z.array(z.string()),
  uri: z.string().describe("The URI syntax; empty if there is no URI form"),
  example: z.string(),
  unknown_params: z.enum(["driver_option", "rejected"]),
  params: paramsSchema,
});
type EndpointEntry = z.input<typeof endpointSchema>;

const middlewareSchema = z.object({
  name: z.string(),
  summary: z.string(),
  examples: examplesSchema,
  yaml: yamlSchema,
  spec: z.string(),
  params: paramsSchema,
});

const catalogSchema = verbatim(
  z.object({ endpoints: z.array(endpointSchema), middlewares: z.array(middlewareSchema) }),
);

export const catalog = defineOperation({
  name: "catalog",
  description: "Return all installed sources, targets and steps with their examples, URI syntax and parameters",
  mutates: false,
  input: z.strictObject({}),
  output: catalogSchema,
  run: (_, context) => entriesFor(undefined, context),
});

export const describe = defineOperation({
  name: "describe",
  description: "Return the example commands, URI syntax and grouped parameters of a source, target or step",
  mutates: false,
  input: z.strictObject({ name: z.string().describe("A URI scheme, an endpoint type or a step") }),
  output: catalogSchema,
  run: ({ name }, context) => entriesFor(name, context),
});

async function entriesFor(written: string | undefined, context: HostContext): Promise<z.input<typeof catalogSchema>> {
  const found = await availablePlugins(context);
  const name = written === undefined ? undefined : resolveName(written, found);
  const matches = (...names: readonly string[]): boolean => name === undefined || names.includes(name);
  const candidates = found.filter(({ manifest, problem, origin }) =>
    manifest && origin !== "listed"
      ? matches(...manifest.endpoints, ...manifest.schemes, ...manifest.middlewares)
      : !problem,
  );
  const plugins = await Promise.all(candidates.map(importPlugin));
  const endpoints = plugins
    .flatMap((plugin) => endpointEntries(plugin, name))
    .filter(({ scheme, endpoint, aliases }) => matches(scheme, endpoint, ...aliases))
    // Several plugins may share an endpoint, as the SQL databases do.
    .filter((entry, _, all) => name === undefined || entry === bestOf(all, entry.endpoint, name))
    .sort(
      (a, b) => CATEGORIES.indexOf(a.category) - CATEGORIES.indexOf(b.category) || a.scheme.localeCompare(b.scheme),
    );
  const middlewares = plugins
    .flatMap((plugin) => Object.entries(plugin.middlewares ?? {}))
    .filter(([key, { aliases = [] }]) => matches(key, ...aliases))
    .map(([key, definition]) => {
      const { description, schema, commands } = definition;
      const params = paramsOf(schema, "options");
      return {
        name: key,
        summary: description,
        examples: [...(commands?.examples ?? [])],
        yaml: middlewareExample(key, definition),
        spec: `|${key}${requiredQuery(params)}`,
        params,
      };
    })
    .sort((a, b) => a.name.localeCompare(b.name));
  if (name !== undefined && endpoints.length + middlewares.length === 0) throw unknownName(name, found);
  return { endpoints, middlewares };
}

/** Accepts `kafka://`, and common names such as `csv` unless a plugin has them. */
function resolveName(written: string, found: readonly FoundPlugin[]): string {
  const name = written.replace(/:.*/s, "");
  const isProvided = found.some(
    ({ manifest }) => manifest && [...manifest.endpoints, ...manifest.schemes, ...manifest.middlewares].includes(name),
  );
  return isProvided ? name : (properName(name) ?? name);
}

function bestOf(entries: readonly EndpointEntry[], endpoint: string, name: string): EndpointEntry | undefined {
  const same = entries.filter((entry) => entry.endpoint === endpoint);
  return same.find(({ scheme }) => scheme === name) ?? same[0];
}

function endpointEntries({ endpoints = {}, schemes = {} }: Plugin, name: string | undefined): EndpointEntry[] {
  return Object.entries(endpoints).flatMap(([endpoint, definition]) => {
    const ownSchemes = Object.keys(schemes).filter((scheme) => schemes[scheme]?.endpoint === endpoint);
    const params = paramsOf(definition.schema, sidesOf(definition));
    const aliases = new Set([...ownSchemes, ...(definition.aliases ?? [])]);

    return entryNames(endpoint, ownSchemes, name).map((scheme) => {
      const uriForm = ownSchemes.includes(scheme) ? schemes[scheme] : undefined;
      return {
        scheme,
        endpoint,
        category: categoryOf(endpoint, definition),
        summary: SYSTEMS.get(scheme) ?? definition.description,
        examples: [...(definition.commands?.examples ?? [])],
        yaml: endpointExample(endpoint, definition, uriForm ? [scheme, ...ownSchemes] : []),
        aliases: [...aliases].filter((alias) => alias !== scheme && !SYSTEMS.has(alias)),
        ...(uriForm ? uriSyntax(scheme, uriForm, params) : { uri: "", example: "" }),
        unknown_params: uriForm?.driverParams === undefined ? "rejected" : "driver_option",
        params,
      };
    });
  });
}

/** The names of an endpoint's entries: the requested scheme, or one for each of its systems, or its first scheme. */
function entryNames(endpoint: string, schemes: readonly string[], requested: string | undefined): string[] {
  if (requested !== undefined && schemes.includes(requested)) return [requested];

  const systems = [...SYSTEMS.keys()].filter((scheme) => schemes.includes(scheme));
  return systems.length > 0 ? systems : [schemes[0] ?? endpoint];
}

function sidesOf({ input, output }: EndpointDefinition): GeneralGroup {
  if (input && output) return "source and target";
  return input ? "source" : "target";
}

function categoryOf(endpoint: string, { structural }: EndpointDefinition): EndpointEntry["category"] {
  const known = CATEGORIES.find((category) => ENDPOINTS_BY_CATEGORY[category]?.includes(endpoint));
  return known ?? (structural ? "structural" : "extension");
}

/** Infers the syntax from the fields that the scheme derives from a sample URI. */
function uriSyntax(scheme: string, definition: SchemeDefinition, params: Params): { uri: string; example: string } {
  const derived = Object.entries(sampleConfig(scheme, definition));
  const fieldWith = (pattern: RegExp): string | undefined =>
    derived.find(([, value]) => typeof value === "string" && pattern.test(value))?.[0];
  const local = fieldWith(/^\/*host\/path$/);
  const path = fieldWith(/^\/?path$/) ?? (fieldWith(/host\/path/) && "path");
  const remote = fieldWith(/host/) ? `//HOST${path ? `/${path.toUpperCase()}` : ""}` : "";
  const base = `${scheme}:${local?.toUpperCase() ?? remote}`;
  const missing = params.filter((param) => !derived.some(([field]) => field === param.name));
  return {
    uri: params.length > 0 ? `${base}[?PARAMETER=VALUE&...]` : base,
    example: base.replace("HOST", "localhost") + (definition.ownParams ? "" : requiredQuery(missing)),
  };
}

function sampleConfig(scheme: string, definition: SchemeDefinition): object {
  for (const body of ["//host/path", "host/path"]) {
    try {
      const config = definition.config({ scheme, body, params: [] }, "output");
      if (isMap(config)) return config;
    } catch {
      // The scheme does not accept this form.
    }
  }
  return {};
}

function paramsOf(schema: ConfigSchema, general: GeneralGroup): Params {
  const json = jsonSchemaOf(schema);
  return (json ? groupedFields(json, general) : []).map((field) => ({ ...field, name: field.path }));
}

function requiredQuery(params: Params): string {
  const required = params.filter(({ name, required }) => required && /^\w+$/.test(name));
  return required.map(({ name }, index) => `${index === 0 ? "?" : "&"}${name}=${name.toUpperCase()}`).join("");
}
