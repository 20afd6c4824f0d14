// Runs the programs that the library guide links to, against the built packages.
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { FaultProxy } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const NATS = new URL(process.env["MQB_TEST_NATS_URL"] ?? "");

function node(args: readonly string[], natsPort = Number(NATS.port)) {
  const stream = `orders${randomUUID().slice(-12)}`;
  const ordersUrl = `nats://${NATS.hostname}:${natsPort}/${stream}.placed?stream=${stream}`;
  const child = spawn(process.execPath, args, { cwd: ROOT, env: { ...process.env, ORDERS_URL: ordersUrl, PORT: "0" } });
  onTestFinished(() => void child.kill("SIGKILL"));

  let output = "";
  for (const pipe of [child.stdout, child.stderr]) pipe.on("data", (chunk) => (output += chunk));
  const closed = once(child, "close");

  return {
    child,
    async printed(pattern: RegExp): Promise<string | undefined> {
      await expect.poll(() => pattern.test(output) || child.exitCode !== null).toBe(true);
      expect(output, output).toMatch(pattern);
      return pattern.exec(output)?.[1];
    },
    async ended(expected: number | string = 0): Promise<string> {
      const [code, signal] = await closed;
      expect(code ?? signal, output).toBe(expected);
      return output;
    },
  };
}

it("the Fastify service starts without its broker, recovers, and exits at SIGTERM", async () => {
  await using proxy = await FaultProxy.to({ host: NATS.hostname, port: Number(NATS.port) });
  await proxy.refuse();
  const service = node(["--import=tsx", "fastify/service.ts"], proxy.address.port);
  const url = await service.printed(/listening at (http:[^"]+)/);
  const order = { method: "POST", headers: { "content-type": "application/json" }, body: '{"id":"o1"}' };

  expect((await fetch(`${url}/health`)).status).toBe(503);
  expect((await fetch(`${url}/orders`, order)).status).toBe(500);
  await service.printed(/"code":"MQB_\w+".*"route":"orders".*"err":.*"stack"/);

  await proxy.accept();
  await expect.poll(async () => (await fetch(`${url}/health`)).status).toBe(200);
  expect((await fetch(`${url}/orders`, order)).status).toBe(202);
  await service.printed(/"order":"o1".*"route":"orders".*"msg":"order received"/);
  expect(await (await fetch(`${url}/metrics`)).text()).toContain('mqb_route_received_total{route="orders"} 1');

  service.child.kill("SIGTERM");
  await service.ended();
});

it("the NestJS provider runs as CommonJS", async () => {
  // The tests run without declaration files.
  await node([
    "node_modules/typescript/bin/tsc",
    "-p",
    "nest",
    "--noCheck",
    "--noResolve",
    "--declaration",
    "false",
  ]).ended();
  const app = node(["nest/dist/main.js"]);
  await app.printed(/shipping o1/);

  // Nest raises the signal again after its hooks have run.
  app.child.kill("SIGTERM");
  expect(await app.ended("SIGTERM")).not.toMatch(/ERROR|WARN/);
});

it.each([
  { mode: "CommonJS", file: "nest/jest.config.json", flags: [], root: "nest", test: "nest/src/*.spec.ts", count: 3 },
  {
    mode: "ES modules",
    file: "jest/esm.config.json",
    flags: ["--experimental-vm-modules"],
    root: "jest",
    test: "test/price.test.ts",
    count: 4,
  },
])("Jest runs handlers and routes as $mode", async ({ file, flags, root, test, count }) => {
  const config = JSON.stringify({
    ...JSON.parse(readFileSync(join(ROOT, file), "utf8")),
    rootDir: join(ROOT, root),
    roots: [ROOT],
    testMatch: ["**/jest/*.spec.js", `**/${test}`],
    moduleNameMapper: { "^vitest$": join(ROOT, "jest/vitest.js") },
    testTimeout: 120_000,
  });
  const jest = node([...flags, "node_modules/jest/bin/jest.js", "--runInBand", "--no-colors", "--config", config]);
  expect(await jest.ended()).toContain(`${count} passed, ${count} total`);
});
