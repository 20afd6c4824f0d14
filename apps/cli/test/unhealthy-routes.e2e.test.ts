import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { type Running, startCli } from "./support/cli.ts";
import { fileContains } from "./support/files.ts";
import { folderPerTest } from "./support/folder.ts";

const folder = folderPerTest();

const fixture = (name: string): string => fileURLToPath(new URL(`fixtures/${name}.mjs`, import.meta.url));
const PLUGINS = `plugins: [${fixture("unhealthy")}, ${fixture("late")}]\n`;
const HEALTHY_ROUTE = `  well:
    input: { file: { path: in.txt, format: raw, mode: subscribe } }
    output: { file: { path: out.txt, format: raw } }
`;
const FAST = "    startup_timeout_ms: 100\n    reconnect_interval_ms: 50\n";
const configuration = (...routes: string[]): string => `${PLUGINS}routes:\n${HEALTHY_ROUTE}${routes.join("")}`;

type Body = () => Promise<string>;

async function running(test: (run: Running, health: Body, metrics: Body, ready: Body) => Promise<void>) {
  folder.write("in.txt", "");
  const env = { XDG_RUNTIME_DIR: folder.path };
  const run = startCli(["run", "--metrics-addr", "127.0.0.1:0"], { cwd: folder.path, env });
  try {
    await run.stderr(/Started/);
    const url = /metrics at (http:\S+)\/metrics/.exec(run.text())![1]!;
    const get = async (path: string): Promise<string> => await (await fetch(url + path)).text();
    await test(
      run,
      () => get("/health"),
      () => get("/metrics"),
      () => get("/ready"),
    );
  } finally {
    run.child.kill();
    await run.done;
  }
}

async function wellGoesOn(line: string): Promise<void> {
  appendFileSync(join(folder.path, "in.txt"), `${line}\n`);
  await fileContains(join(folder.path, "out.txt"), line);
}

it("a failed route appears in health, metrics and status, and the others continue", async () => {
  folder.write("config.yml", configuration("  sick:\n    input: { rejected: {} }\n"));
  await running(async (run, health, metrics) => {
    expect(await health()).toBe("OK\n");
    folder.write("rotated", "");
    await run.stderr(/ERROR.*failed: .*the password is not accepted any more/);
    await expect.poll(health).toMatch(/^sick: failed [A-Z_]+\n$/);
    const text = await metrics();
    expect(text).toContain('mqb_route_up{route="sick"} 0\n');
    expect(text).toContain('mqb_route_up{route="well"} 1\n');
    // The record of a process is written every 2 s.
    const status = async (): Promise<string> =>
      (await folder.mqb(["status", "--no-watch"], { XDG_RUNTIME_DIR: folder.path })).stdout;
    await expect.poll(status).toMatch(/sick .*failed/);
    await wellGoesOn("one");
  });
});

it("a route with an unreachable sink is unhealthy, does not block others, and recovers", async () => {
  folder.write("config.yml", configuration(`  early:\n${FAST}    input: { static: x }\n    output: { late: {} }\n`));
  await running(async (run, health, metrics) => {
    expect(run.text()).toMatch(/Started 1 of 2 enabled routes connecting=early/);
    await wellGoesOn("one");
    expect(await health()).toMatch(/^early: connecting(?: [A-Z_]+)?\n$/);
    expect(await metrics()).toContain('mqb_route_up{route="early"} 0\n');
    await run.stderr(/early.*ECONNREFUSED/);
    folder.write("ready", "");
    await run.stderr(/late opened/);
    await expect.poll(health).toBe("OK\n");
  });
});

it("a copy to an unreachable sink times out and reports the cause", async () => {
  folder.write("in.txt", "1\n");
  const { code, stderr } = await folder.mqb([
    "copy",
    "file:in.txt",
    "late:",
    "--startup-timeout",
    "1",
    "--plugin",
    fixture("late"),
    "--drain",
  ]);
  expect([code, stderr]).toEqual([1, expect.stringMatching(/copy failed after 0 rows: .*ECONNREFUSED/)]);
  expect(stderr.match(/; retrying/g)).toHaveLength(1);
});

it("a reloaded route keeps trying an unreachable sink, and can be replaced again", async () => {
  const route = (output: string, timing = ""): string =>
    `  orders:\n${timing}    input: { file: { path: in.txt, format: raw, mode: subscribe } }\n    output: { ${output} }\n`;
  folder.write("config.yml", configuration(route("file: { path: a.txt, format: raw }")));
  await running(async (run, health) => {
    folder.write("config.yml", configuration(route("late: {}", FAST)));
    run.child.kill("SIGHUP");
    await run.stderr(/orders: not connected yet; retrying/);
    await run.stderr(/configuration reloaded added=0 changed=1/);
    expect(await health()).toMatch(/^orders: connecting(?: [A-Z_]+)?\n$/);
    await wellGoesOn("one");
    folder.write("config.yml", configuration(route("file: { path: b.txt, format: raw }")));
    run.child.kill("SIGHUP");
    await run.stderr(/orders: started/);
    await wellGoesOn("two");
    await fileContains(join(folder.path, "b.txt"), "two");
    expect(await health()).toBe("OK\n");
  });
});

it.each([
  ["cannot connect", `${FAST}    input: { static: x }\n    output: { late: {} }\n`, /^other: connecting/],
  ["fails at startup", "    input: { static: x }\n    output: { file: { path: . } }\n", /^other: failed/],
  ["lacks its plugin", "    input: { kafka: { topic: t } }\n", /^other: invalid\n$/],
  ["is disabled", "    enabled: false\n    input: { static: x }\n    output: { late: {} }\n", /^OK\n$/],
])("/ready with a working route and one that %s", async (_, route, expected) => {
  folder.write("config.yml", configuration(`  other:\n${route}`));
  await running(async (_run, _health, _metrics, ready) => {
    await expect.poll(ready).toMatch(expected);
  });
});

it("/ready waits for the first connection, and ignores a later outage, even across a reload", async () => {
  const route = (more = ""): string =>
    `  orders:\n${FAST}${more}    input: { file: { path: in.txt, mode: subscribe } }\n    output: { late: {} }\n`;
  folder.write("config.yml", configuration(route()));

  await running(async (run, health, _metrics, ready) => {
    await expect.poll(ready).toMatch(/^orders: connecting/);
    folder.write("ready", "");
    await expect.poll(health).toBe("OK\n");

    // No readiness probe has seen the connection before the reload replaces the route.
    rmSync(join(folder.path, "ready"));
    folder.write("config.yml", configuration(route("    batch_size: 2\n")));
    run.child.kill("SIGHUP");
    await run.stderr(/configuration reloaded/);

    expect(await health()).toMatch(/^orders: connecting/);
    expect(await ready()).toBe("OK\n");
  });
});
