import { existsSync, linkSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { createHost, type HostOptions, operations } from "../src/index.ts";
import { installation, scratchFolder } from "./support.ts";

const PROTECTED = /code or configuration/;

/** Starts a host as `mqb mcp` does. */
async function serve(files: Record<string, string> = {}, options: Partial<HostOptions> = {}) {
  const { path: cwd, remove } = scratchFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const host = createHost({ installation, cwd, environment: {}, remoteCallers: true, ...options });
  const stop = new AbortController();
  let running: Promise<void> | undefined;
  await new Promise<void>((onLoaded, reject) => {
    const loaded = (): void => onLoaded();
    running = host.supervisor.run({
      signal: stop.signal,
      empty: true,
      keepAlive: true,
      metrics: false,
      onLoaded: loaded,
    });
    running.catch(reject);
  });
  onTestFinished(async () => {
    stop.abort();
    await running;
    remove();
  });
  /** Returns the result or the error as a string. */
  const publish = (publisher: Record<string, unknown>, metadata = {}): Promise<string> =>
    host
      .execute(operations.publish, { publisher, message: { payload: "code()", metadata } })
      .then(JSON.stringify, (error: unknown) => host.reportError(error).message);
  return { cwd, host, publish };
}

const raw = (path: string) => ({ file: { path, format: "raw" } });

describe("a remote caller", () => {
  it.each([
    "mqb.config.mjs",
    "config.yml",
    "elsewhere/MQB.yaml",
    ".env",
    "package.json",
    "lib/helper.ts",
    "node_modules/plugin/data.json",
    "out/../mqb.yml",
    "home/.cache/mqb-code-cache/0123abcd",
    "home/.node_modules/bufferutil",
    "home/.node_libraries/bufferutil",
    "home/.aws/config",
    "home/.azure/cliextensions/x/__init__.py",
    "lib/libmqm_r.so",
    "lib/libssl.so.3",
  ])("cannot write %s", async (path) => {
    const { cwd, publish } = await serve();
    expect(await publish(raw(path))).toMatch(PROTECTED);
    expect(existsSync(join(cwd, path))).toBe(false);
  });

  it.each([
    ["NODE_PATH", "libraries", "libraries/bufferutil"],
    ["AWS_CONFIG_FILE", "profiles", "profiles"],
    ["AWS_SHARED_CREDENTIALS_FILE", "profiles", "profiles"],
    ["GOOGLE_APPLICATION_CREDENTIALS", "account.json", "account.json"],
  ])("cannot write what a library loads because of %s", async (name, value, path) => {
    const { publish } = await serve({}, { environment: { [name]: value } });
    expect(await publish(raw(path))).toMatch(PROTECTED);
  });

  it("can write data next to the configuration", async () => {
    const { cwd, publish } = await serve();
    expect(await publish(raw("out.json"))).toContain('"Ack"');
    expect(readFileSync(join(cwd, "out.json"), "utf8")).toBe("code()\n");
  });

  it("cannot write the named configuration or a file that it refers to, under any name", async () => {
    const config = "r: { input: { static: '${file:key.txt}' } }";
    const { cwd, publish } = await serve({ "routes.txt": config }, { source: { file: "routes.txt" } });
    symlinkSync("routes.txt", join(cwd, "symbolic"));
    linkSync(join(cwd, "routes.txt"), join(cwd, "hard"));
    symlinkSync("mqb.config.mjs", join(cwd, "dangling"));
    mkdirSync(join(cwd, "node_modules"));
    symlinkSync("node_modules", join(cwd, "directory"));
    for (const path of ["routes.txt", "key.txt", "symbolic", "hard", "dangling", "directory/new/file"])
      expect(await publish(raw(path)), path).toMatch(PROTECTED);
    expect(readFileSync(join(cwd, "routes.txt"), "utf8")).toBe(config);
  });

  it("cannot write there through a template, a dead letter, a store, a consuming input or a copy", async () => {
    const config = "routes: {}\n";
    const { cwd, host, publish } = await serve({ "config.yml": config, "in.txt": "code()\n" });
    expect(await publish(raw("./${metadata:name}"), { name: "mqb.config.mjs" })).toMatch(PROTECTED);
    expect(await publish({ ...raw("out"), middlewares: [{ dlq: { endpoint: raw("a.mjs") } }] })).toMatch(PROTECTED);
    const start = (input: object) => host.execute(operations.routeCreate, { route: { input } });
    await expect(start({ file: { path: "config.yml", format: "raw", mode: "consume", delete: true } })).rejects.toThrow(
      PROTECTED,
    );
    const sequence = { endpoints: [raw("in.txt"), raw("in.txt")], cursor_id: "c", checkpoint_store: "mqb.yaml" };
    await expect(start({ sequence })).rejects.toThrow(PROTECTED);
    const uris = { source: "file:in.txt?format=raw", target: "file:config.yml?format=raw", drain: true };
    await expect(host.execute(operations.copy, { ...uris, if_exists: "overwrite" })).rejects.toThrow(PROTECTED);
    expect(readFileSync(join(cwd, "config.yml"), "utf8")).toBe(config);
  });

  it("does not import a configuration module that appears after the start", async () => {
    const { cwd, host } = await serve();
    writeFileSync(join(cwd, "mqb.config.mjs"), "throw new Error('it was imported');");
    expect(await host.execute(operations.check, {})).toMatchObject({ routes: [] });
  });

  it("cannot load the plugins of another configuration in a state check", async () => {
    const { host } = await serve({
      "other.yml": "plugins: [./other.mjs]",
      "other.mjs": "throw new Error('it was imported');",
    });
    await expect(host.execute(operations.stateCheck, { paths: ["other.yml"] })).rejects.toThrow(
      /another configuration/,
    );
  });
});

it("lets the user of the command line copy to any file", async () => {
  const { cwd, host } = await serve({ "in.txt": "code()\n" }, { remoteCallers: false });
  await host.execute(operations.copy, {
    source: "file:in.txt?format=raw",
    target: "file:mqb.yaml?format=raw",
    drain: true,
  });
  expect(readFileSync(join(cwd, "mqb.yaml"), "utf8")).toBe("code()\n");
});
