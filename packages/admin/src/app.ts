import { fileURLToPath } from "node:url";
import { serveStatic } from "@hono/node-server/serve-static";
import { exactJson, withoutComments } from "@mqb/config";
import { kindOf, type Logger } from "@mqb/core/plugin";
import type { Host, Operation, OutputOf, operations } from "@mqb/host";
import { decodeText } from "@mqb/sdk/unstable";
import { type Context, Hono } from "hono";
import { secureHeaders } from "hono/secure-headers";
import { streamSSE } from "hono/streaming";
import { type AccessEnv, type AccessPolicy, checkHost, checkOrigin, checkToken, reject } from "./access.ts";
import { audit } from "./audit.ts";
import { adminErrors } from "./errors.ts";
import { API, allowsGet, openApiDocument } from "./openapi.ts";
import type { Replicas } from "./replicas.ts";
import type { StatusFeed } from "./status-feed.ts";

/** The build output of apps/ui. */
const CONSOLE_FOLDER = fileURLToPath(new URL("../console", import.meta.url));
const MAX_BODY_BYTES = 2 * 1024 * 1024;
const STATUS_BY_CODE: Readonly<Record<string, 404 | 409>> = { MQB_HOST_NO_ROUTE: 404, MQB_HOST_NOT_RUNNING: 409 };

const SELF = ["'self'"];
const NONE = ["'none'"];
const SECURITY_HEADERS = secureHeaders({
  strictTransportSecurity: false,
  xFrameOptions: "DENY",
  // With `no-referrer`, browsers send `Origin: null` in same-origin POST requests.
  referrerPolicy: "same-origin",
  contentSecurityPolicy: {
    defaultSrc: NONE,
    scriptSrc: SELF,
    styleSrc: SELF,
    imgSrc: SELF,
    connectSrc: SELF,
    baseUri: NONE,
    formAction: NONE,
    frameAncestors: NONE,
    requireTrustedTypesFor: ["'script'"],
  },
});

/** Finds an operation at runtime. Importing it would load a second copy of the host next to the CLI's bundled one. */
export function findOperation<Key extends keyof typeof operations>(host: Host, name: string): (typeof operations)[Key] {
  return host.operations.find((operation) => operation.name === name) as (typeof operations)[Key];
}

export function createApp(
  host: Host,
  policy: AccessPolicy,
  feed: StatusFeed,
  replicas: Replicas,
  log: Logger,
): Hono<AccessEnv> {
  const exposed = host.operations.filter((operation) => !operation.privileged);
  const invalid = (c: Context, status: 400 | 404 | 405 | 413 | 415, reason: string): Response =>
    reject(c, status, adminErrors.INVALID_REQUEST({ reason }));
  const execute = async (
    c: Context<AccessEnv>,
    operation: Operation,
    input: Record<string, unknown>,
  ): Promise<Response> => {
    c.set("input", input);
    const result = await host.execute(operation, input, { signal: c.req.raw.signal });
    c.set("result", result);
    return c.body(exactJson(result), 200, { "content-type": "application/json" });
  };

  const app = new Hono<AccessEnv>();
  app.use(SECURITY_HEADERS, checkHost(policy), async (c, next) => {
    await next();
    c.header("cache-control", "no-store");
  });

  app.get("/metrics", async (c) => {
    const { text, content_type } = await host.execute(findOperation<"metrics">(host, "metrics"), {});
    return c.body(text, 200, { "content-type": content_type });
  });
  for (const path of ["/health", "/live", "/ready"] as const) {
    app.get(path, (c) => {
      const { status, body } = host.supervisor.probe(path);
      return c.text(body, status);
    });
  }

  app.use(`${API}/*`, checkOrigin);
  app.use(checkToken(policy, log));
  // Before forwarding, because a replica may have other tokens or none.
  for (const { name } of exposed.filter(({ mutates }) => mutates)) {
    app.post(`${API}/${name}`, audit(name, host, log), async (c, next) =>
      c.var.readOnly ? reject(c, 403, adminErrors.READ_ONLY({ operation: name })) : await next(),
    );
  }
  app.use(`${API}/config_source`, async (c, next) => {
    await next();
    if (!c.var.readOnly || !c.res.ok) return;
    const source = (await c.res.json()) as OutputOf<typeof operations.configSource>;
    const document = withoutComments(source.document);
    c.res = c.json({ ...source, document, masked: source.masked || document !== source.document });
  });
  app.use(`${API}/*`, async (c, next) => {
    const replica = c.req.query("replica");
    if (replica === undefined) return await next();
    const body = await readBody(c.req.raw);
    if (typeof body !== "string") return invalid(c, body.status, body.message);
    return await replicas.forward(c, replica, body);
  });
  app.get(`${API}/replicas`, async (c) => c.json(await replicas.list()));

  for (const operation of exposed) {
    const path = `${API}/${operation.name}`;
    if (allowsGet(operation)) app.get(path, (c) => execute(c, operation, {}));
    app.post(path, async (c) => {
      const body = await readBody(c.req.raw);
      if (typeof body !== "string") return invalid(c, body.status, body.message);
      if (body === "") return await execute(c, operation, {});
      if (!/^application\/json\b/i.test(c.req.header("content-type") ?? ""))
        return invalid(c, 415, "the content type must be application/json");
      const input = parseInput(body);
      return input === undefined ? invalid(c, 400, "the body is not JSON") : await execute(c, operation, input);
    });
  }
  app.get(`${API}/session`, (c) => c.json({ read_only: c.var.readOnly === true }));
  app.get(`${API}/openapi.json`, (c) => c.json(openApiDocument(exposed, host.version)));
  app.get(`${API}/events`, (c) =>
    streamSSE(c, async (stream) => {
      await stream.writeSSE({ event: "history", data: JSON.stringify(feed.history), retry: 1000 });
      let status: Awaited<ReturnType<StatusFeed["next"]>> = await feed.current();
      while (status && !stream.aborted) {
        await stream.writeSSE({ event: "status", data: JSON.stringify(status) });
        status = await feed.next(c.req.raw.signal);
      }
    }),
  );
  app.get("*", serveStatic({ root: CONSOLE_FOLDER }));

  app.notFound((c) => {
    const methods = app.routes.filter(({ path }) => path === c.req.path).map(({ method }) => method);
    if (methods.length === 0) return invalid(c, 404, "there is no such resource");
    const allowed = [...new Set(methods)].join(", ").replace("GET", "GET, HEAD");
    c.header("allow", allowed);
    return invalid(c, 405, `the method is not allowed; use ${allowed}`);
  });
  app.onError((error, c) => {
    const report = host.reportError(error);
    const status = STATUS_BY_CODE[report.code ?? ""] ?? (kindOf(error, "retryable") === "config" ? 400 : 500);
    return reject(c, status, report);
  });
  return app;
}

interface InvalidBody {
  readonly status: 400 | 413;
  readonly message: string;
}

const TOO_LARGE: InvalidBody = { status: 413, message: "the request body exceeds 2 MiB" };
const NOT_TEXT: InvalidBody = { status: 400, message: "the request body is not UTF-8 text; send it as UTF-8" };

/**
 * Returns the text of the body, or why it is invalid. Hono's `bodyLimit` fails on a body without a length unless the adapter
 * replaces the global `Request`.
 */
async function readBody({ headers, body }: Request): Promise<string | InvalidBody> {
  if (Number(headers.get("content-length")) > MAX_BODY_BYTES) return TOO_LARGE;
  const chunks: Uint8Array[] = [];
  let size = 0;
  // The excess is discarded, because canceling the stream would close the connection before the response is sent.
  for await (const chunk of (body as ReadableStream<Uint8Array> | null) ?? []) {
    size += chunk.length;
    if (size <= MAX_BODY_BYTES) chunks.push(chunk);
  }
  if (size > MAX_BODY_BYTES) return TOO_LARGE;

  try {
    return decodeText(Buffer.concat(chunks));
  } catch {
    return NOT_TEXT;
  }
}

function parseInput(json: string): Record<string, unknown> | undefined {
  try {
    return JSON.parse(json) as Record<string, unknown>;
  } catch {
    return undefined;
  }
}
