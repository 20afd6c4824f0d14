import { basicAuthorization, HttpClient, type HttpResponse } from "@mqb/net/http-client";
import { asBuffer, displayUrl, errors, type OpenContext } from "@mqb/sdk";
import * as z from "zod";
import { type Config, parseUrl } from "./config.ts";

const MAX_REFERENCES = 1000;
const SCHEMA_NOT_FOUND = 40_403;

const schemaResponse = z.object({
  id: z.int().nullish(),
  schema: z.string(),
  schemaType: z.string().nullish(),
  references: z.array(z.object({ name: z.string(), subject: z.string(), version: z.int() })).nullish(),
});
type SchemaResponse = z.output<typeof schemaResponse>;

const versionsResponse = z.array(z.object({ subject: z.string() }));
/** Not every registry lists the versions of a schema id, or lets every client do so. */
const NOT_OFFERED = new Set([403, 404, 405, 501]);

/** A schema and everything that it references, directly or indirectly. */
export interface RegisteredSchema {
  readonly type: string;
  readonly text: string;
  /** The text of each reference by name. A schema follows the schemas that it references. */
  readonly references: ReadonlyMap<string, string>;
}

/** Reads from a Confluent-compatible registry. Every failure is an environment fault. */
export interface RegistryClient {
  readonly target: string;
  /** Returns `undefined` if the registry reports that the id does not exist. */
  schema(id: number, signal: AbortSignal): Promise<RegisteredSchema | undefined>;
  idOf(subject: string, version: number | "latest", signal: AbortSignal): Promise<number>;
  /** Returns the subjects that have the schema as a version. */
  subjectsOf(id: number, signal: AbortSignal): Promise<string[]>;
  close(): Promise<void>;
}

export async function openClient(config: Config, context: OpenContext): Promise<RegistryClient> {
  const url = parseUrl(config);
  const target = `the schema registry at ${displayUrl(url).replace(/\/+$/, "")}`;
  const { tls, proxy, auth, request_timeout_ms: timeoutMs } = config;
  const headers = { accept: "application/vnd.schemaregistry.v1+json, application/json", ...authorization(config) };
  const http = await HttpClient.open(
    { url: url.href, target, path: context.path, tls, proxy, auth, headers, timeoutMs },
    context,
  );

  function parse<T>(shape: z.ZodType<T>, what: string, response: HttpResponse): T {
    const parsed = shape.safeParse(bodyOf(response));
    if (response.status === 200 && parsed.success) return parsed.data;
    const failure = { target: `${what} in ${target}`, reason: `HTTP ${response.status}` };
    if (response.status === 401) throw errors.AUTH_FAILED({ ...failure, target });
    if (response.status === 403) throw errors.PERMISSION_DENIED(failure);
    if (response.status === 404) throw errors.NOT_FOUND(failure, { hint: "register the schema, or check the URL" });
    if (response.status !== 200) throw errors.UNAVAILABLE(failure);
    throw errors.UNAVAILABLE(
      { target, reason: "the response is not a schema" },
      { hint: "check the URL and its path" },
    );
  }

  async function version(subject: string, number: number | "latest", signal: AbortSignal): Promise<SchemaResponse> {
    // A schema can reference a version that was soft-deleted later.
    const path = `/subjects/${encodeURIComponent(subject)}/versions/${number}${number === "latest" ? "" : "?deleted=true"}`;
    return parse(
      schemaResponse,
      `version ${number} of the subject ${JSON.stringify(subject)}`,
      await http.request({ path, signal }),
    );
  }

  return {
    target,
    async schema(id, signal) {
      const response = await http.request({ path: `/schemas/ids/${id}`, signal });
      if (bodyOf(response)?.error_code === SCHEMA_NOT_FOUND) return undefined;
      const root = parse(schemaResponse, `schema ${id}`, response);
      const references = new Map<string, string>();
      const visited = new Set<string>();
      const visit = async (parent: SchemaResponse): Promise<void> => {
        for (const reference of parent.references ?? []) {
          if (visited.has(reference.name)) continue;
          if (visited.add(reference.name).size > MAX_REFERENCES) {
            throw errors.UNAVAILABLE({ target, reason: `schema ${id} has more than ${MAX_REFERENCES} references` });
          }
          const child = await version(reference.subject, reference.version, signal);
          await visit(child);
          references.set(reference.name, child.schema);
        }
      };
      await visit(root);
      return { type: root.schemaType ?? "AVRO", text: root.schema, references };
    },
    async idOf(subject, number, signal) {
      const { id } = await version(subject, number, signal);
      if (typeof id !== "number") throw errors.UNAVAILABLE({ target, reason: "the response has no schema id" });
      return id;
    },
    async subjectsOf(id, signal) {
      const response = await http.request({ path: `/schemas/ids/${id}/versions`, signal });
      if (NOT_OFFERED.has(response.status)) return [];
      return parse(versionsResponse, `the versions of schema ${id}`, response).map(({ subject }) => subject);
    },
    close: () => http.close(),
  };
}

function authorization({ bearer_token, username, password }: Config): { authorization?: string } {
  if (bearer_token) return { authorization: `Bearer ${bearer_token}` };
  return username ? { authorization: basicAuthorization([username, password ?? ""]) } : {};
}

function bodyOf({ body }: HttpResponse): { error_code?: unknown } | null {
  try {
    return JSON.parse(asBuffer(body).toString()) as { error_code?: unknown } | null;
  } catch {
    return null;
  }
}
