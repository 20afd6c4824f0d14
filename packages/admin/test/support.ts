import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createHost, operations } from "@mqb/host";
import { expect, onTestFinished } from "vitest";
import { type AdminOptions, type AdminServer, startAdminServer } from "../src/index.ts";

export const SECRET = "planted-secret-7f3a";

/** Runs the route `orders`, from a file to `sinkUrl` with a dead-letter file, and serves it until the test ends. */
export async function serve(sinkUrl: string, options: Partial<AdminOptions> = {}) {
  const configuration = `# Orders for the shop.
routes:
  orders:
    reconnect_interval_ms: 20
    input:
      file: { path: in.txt, format: raw, mode: group_subscribe, group_id: orders }
    output:
      http: { url: "${sinkUrl.replace("//", "//user:${SINK_PASSWORD}@")}" }
      middlewares:
        - timeout: { timeout_ms: 60000 }
        - dlq: { endpoint: { file: { path: dead.jsonl } } }
`;
  return await serveOrders(configuration, options);
}

/** Like `serve`, but the target replaces a record by the message's `id`, and the route names no place for dead letters. */
export async function serveKeyed(sinkUrl: string, options: Partial<AdminOptions> = {}) {
  const input = { file: { path: "in.txt", format: "raw", mode: "group_subscribe", group_id: "orders" } };
  const output = { http: { url: `${sinkUrl}/\${payload:id}`, method: "PUT" } };
  return await serveOrders(JSON.stringify({ routes: { orders: { input, output } } }), options);
}

async function serveOrders(configuration: string, options: Partial<AdminOptions>) {
  const served = await serveConfiguration(configuration, { SINK_PASSWORD: SECRET }, options);
  await expect.poll(() => served.host.execute(operations.routesList, {})).toMatchObject([{ state: "running" }]);
  return served;
}

/** Serves routes that can read `in.txt`, once they are all running. */
export async function serveRoutes(routes: Readonly<Record<string, object>>) {
  const served = await serveConfiguration(JSON.stringify({ routes }, null, 2), {});
  const states = async () => (await served.host.execute(operations.routesList, {})).map(({ state }) => state);
  await expect.poll(states).toEqual(Object.keys(routes).map(() => "running"));
  return served;
}

/** Runs a configuration in a directory with an empty `in.txt`, and serves it until the test ends. */
export async function serveConfiguration(
  configuration: string,
  environment: NodeJS.ProcessEnv,
  options: Partial<AdminOptions> = {},
) {
  const cwd = mkdtempSync(join(tmpdir(), "mqb-admin-"));
  writeFileSync(join(cwd, "in.txt"), "");
  writeFileSync(join(cwd, "mqb.yaml"), configuration);
  const host = createHost({
    // The plugins among this package's development dependencies are the built-in ones.
    installation: {
      version: "1.2.3",
      folder: fileURLToPath(new URL("..", import.meta.url)),
      importPlugin: (name) => import(name),
    },
    cwd,
    environment: { ...environment, XDG_RUNTIME_DIR: cwd },
  });
  const controller = new AbortController();
  let done!: Promise<void>;
  const server = await new Promise<AdminServer>((resolve, reject) => {
    done = host.supervisor
      .run({
        signal: controller.signal,
        metrics: false,
        keepAlive: true,
        onLoaded: async (_, log) => resolve(await startAdminServer(host, { address: "127.0.0.1:0", log, ...options })),
      })
      .catch(reject);
  });
  onTestFinished(async () => {
    await server.close();
    controller.abort();
    await done;
    rmSync(cwd, { recursive: true, force: true });
  });
  const produce = (line: string | Uint8Array): void =>
    appendFileSync(join(cwd, "in.txt"), Buffer.concat([Buffer.from(line), Buffer.from("\n")]));
  return { host, cwd, server, produce, url: server.url.replace("0.0.0.0", "127.0.0.1") };
}
