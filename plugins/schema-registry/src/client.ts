import { unescape as percentDecode } from "node:querystring";
import { tlsFailure } from "@mqb/net";
import { openPool } from "@mqb/net/http-client";
import { classifyError, errors, type MqbError, type OpenContext } from "@mqb/sdk";
import * as z from "zod";
import { type Config, parseUrl } from "./config.ts";

const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
const MAX_REFERENCES = 1000;
const SCHEMA_NOT_FOUND = 40_403;

const schemaResponse = z.object({
  id: z.int().nullish(),
  schema: z.string(),
  schemaType: z.string().nullish(),
  references: z.array(z.object({ name: z.string(), subject: z.string(), version: z.int() })).nullish(),
});
type SchemaResponse = z.output<typeof schemaResponse>;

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
  close(): Promise<void>;
}

export async function openClient(config: Config, context: OpenContext): Promise<RegistryClient> {
  const url = parseUrl(config);
  const base = url.pathname.replace(/\/+$/, "");
  const target = `the schema registry at ${url.origin}${base}`;
  const timeoutMs = config.request_timeout_ms;
  const headers = { accept: "application/vnd.schemaregistry.v1+json, application/json", ...authorization(config, url) };
  const pool = await openPool(
    {
      origin: url.origin,
      path: context.path,
      tls: config.tls,
      keepAliveMs: 0,
      idleTimeoutMs: 4000,
      connectTimeoutMs: timeoutMs,
      shared: false,
    },
    context,
  );

  async function get(path: string, signal: AbortSignal): Promise<{ status: number; body: unknown }> {
    const timeout = AbortSignal.timeout(timeoutMs);
    try {
      const request = { origin: url.origin, path: base + path, method: "GET", headers } as const;
      const response = await pool.value.request({ ...request, signal: AbortSignal.any([signal, timeout]) });
      const chunks: Buffer[] = [];
      let size = 0;
      for await (const chunk of response.body as AsyncIterable<Buffer>) {
        size += chunk.length;
        if (size > MAX_RESPONSE_BYTES) throw errors.UNAVAILABLE({ target, reason: "the response is too large" });
        chunks.push(chunk);
      }
      return { status: response.statusCode, body: parseOrIgnore(Buffer.concat(chunks).toString()) };
    } catch (error) {
      if (timeout.aborted) throw errors.TIMEOUT({ target });
      const tls = tlsFailure(error, url.host, config.tls);
      // A config error would stop the route permanently.
      throw tls ? errors.CONNECT_FAILED({ target, reason: tls.message }, { hint: tls.hint! }) : classifyError(error, target);
    }
  }

  function toSchema(what: string, { status, body }: { status: number; body: unknown }): SchemaResponse {
    const parsed = schemaResponse.safeParse(body);
    if (status === 200 && parsed.success) return parsed.data;
    throw failure(status, `${what} in ${target}`);
  }

  async function version(subject: string, number: number | "latest", signal: AbortSignal): Promise<SchemaResponse> {
    // A schema can reference a version that was soft-deleted later.
    const path = `/subjects/${encodeURIComponent(subject)}/versions/${number}${number === "latest" ? "" : "?deleted=true"}`;
    return toSchema(`version ${number} of the subject ${JSON.stringify(subject)}`, await get(path, signal));
  }

  return {
    target,
    async schema(id, signal) {
      const response = await get(`/schemas/ids/${id}`, signal);
      if ((response.body as { error_code?: unknown } | null)?.error_code === SCHEMA_NOT_FOUND) return undefined;
      const root = toSchema(`schema ${id}`, response);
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
      if (typeof id !== "number") throw failure(200, target);
      return id;
    },
    close: () => pool.release(),
  };
}

function authorization(config: Config, url: URL): { authorization?: string } {
  if (config.bearer_token) return { authorization: `Bearer ${config.bearer_token}` };
  const user = config.username ?? percentDecode(url.username);
  const login = Buffer.from(`${user}:${config.password ?? percentDecode(url.password)}`);
  return user ? { authorization: `Basic ${login.toString("base64")}` } : {};
}

function failure(status: number, target: string): MqbError {
  const reason = `HTTP ${status}`;
  if (status === 401) return errors.AUTH_FAILED({ target, reason });
  if (status === 403) return errors.PERMISSION_DENIED({ target, reason });
  if (status === 404) return errors.NOT_FOUND({ target, reason }, { hint: "register the schema, or check the URL" });
  if (status !== 200) return errors.UNAVAILABLE({ target, reason });
  return errors.UNAVAILABLE({ target, reason: "the response is not a schema" }, { hint: "check the URL and its path" });
}

function parseOrIgnore(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
