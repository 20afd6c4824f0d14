import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { root } from "../workspace.mjs";
import { AUTHOR_PACKAGES, readGuide, ThirdPartyApp } from "./third-party-app.ts";

const plugin = fileURLToPath(new URL("./fixtures/mqb-plugin-example", import.meta.url));

const ACME_SERVER = "examples/acme-connector/test/server.ts";

const CONFIG = `
routes:
  count:
    exit_on_empty: true
    input: { countdown: { from: 3 } }
    output:
      file: { path: out.jsonl, format: raw }
      middlewares: [{ shout: {} }]
`;

const countdownPlugin = (definition: string) => `
import { definePlugin } from "@mqb/core/plugin";
export default definePlugin(${definition});
`;

let connector: ThirdPartyApp;
let template: ThirdPartyApp;
let middleware: ThirdPartyApp;
let app: ThirdPartyApp;

beforeAll(async () => {
  [connector, template] = [new ThirdPartyApp(), new ThirdPartyApp()];
  [middleware, app] = [new ThirdPartyApp(), new ThirdPartyApp()];

  await connector.followGuide("connector.md");
  await connector.install(`--no-save ${AUTHOR_PACKAGES}`);
  await connector.sh("npm pack");

  // The other packages need no further dependencies, so one installation is enough.
  await middleware.followGuide("middleware.md");
  await middleware.sh(`ln -s "${connector.folder}/node_modules" .; npm pack`);

  await template.sh(`cp "${root}"/examples/acme-connector/*.json .`);
  template.copy(join(root, "templates/connector/src"), "src");
  await template.sh("npm pkg set name=mqb-plugin-pigeonhole mqb.endpoints.0=pigeonhole mqb.schemes.0=pigeonhole");
  await template.sh(`ln -s "${connector.folder}/node_modules" .; npm pack`);

  const tarballs = [connector, template, middleware].map(({ folder }) => `"${folder}"/*.tgz`).join(" ");
  await app.sh(`npm init -y; npm pkg set type=module; npm pack "${plugin}"`);
  await app.install(`${AUTHOR_PACKAGES} ./*.tgz ${tarballs}`);
  app.write("mqb.yaml", CONFIG);
}, 900_000);

afterAll(() => {
  for (const project of [connector, template, middleware, app]) project[Symbol.dispose]();
});

describe("plugins built outside the repository by following the guides", () => {
  it("the connector passes the conformance suite", async () => {
    expect(await connector.sh("npm test")).toMatch(/Tests +[1-9]\d+ passed/);
  }, 300_000);

  it("the commands of the connector guide move and acknowledge a message", async () => {
    const { startServer } = await import(join(root, ACME_SERVER));
    const { host, port } = (await startServer()).address;
    const commands = readGuide("connector.md").match(/^(?:echo hello \| )?npx mqb copy .*/gm)!;
    expect(commands).toHaveLength(4);

    const local = commands.map((command) => command.replaceAll("localhost:7000", `${host}:${port}`));
    for (const [project, steps] of [
      [connector, local.slice(0, 2)],
      [app, local.slice(2)],
    ] as const) {
      expect(await project.sh(steps.join("\n"))).toMatch(/^hello$/m);
      expect(await project.sh(steps.at(-1)!)).not.toMatch(/^hello$/m);
    }
  });

  it("the middleware passes the conformance suite", async () => {
    expect(await middleware.sh("npm test")).toMatch(/Tests +[1-9]\d+ passed/);
  });

  it("the plugin in one file works with --plugin", async () => {
    const page = readFileSync(join(root, "docs/extend/README.md"), "utf8");

    // The connector's project has the CLI and the SDK, and no other plugin with this scheme.
    connector.write("countdown.mjs", /^```js .*?\n(.*?)^```/ms.exec(page)![1]!);
    expect(await connector.sh(/^npx mqb .*/m.exec(page)![0])).toContain("3\n2\n1\n");
  });

  it("the cursor source continues at its position, and rejects the position of another feed", async () => {
    const events = [{ id: 1 }, { id: 2 }];
    const server = createServer((request, response) => {
      const after = Number(new URL(request.url ?? "", "http://localhost").searchParams.get("after"));
      response.end(JSON.stringify(events.filter(({ id }) => id > after)));
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");

    const [commands = ""] = /^echo 'routes: .*\n.*feed\.mjs$/m.exec(readGuide("connector.md")) ?? [];
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const run = `${commands.replace("localhost:8080", address)} --no-metrics`;
    connector.copy(join(root, "examples/quick-start/feed.mjs"), "feed.mjs");

    await connector.sh(run);
    events.push({ id: 3 });
    await connector.sh(run);
    expect(await connector.sh("cat events.jsonl")).toBe('{"id":1}\n{"id":2}\n{"id":3}\n');
    await expect(connector.sh(run.replace("/events", "/others"))).rejects.toThrow("feed:/events");
  });

  it("the CLI discovers both without --plugin", async () => {
    await app.sh("mkdir inbox; echo hello | npx mqb copy - pigeonhole:inbox");
    const output = await app.sh("npx mqb copy pigeonhole:inbox '-?format=text|postmark?mark=berlin' --drain --consume");
    expect(output).toMatch(/"payload":"hello","metadata":\{.*"postmark":"berlin"/);
    expect(await app.sh("ls inbox")).toBe("");
  });

  it("the CLI discovers a plugin next to it in the layout of npm install -g", async () => {
    using prefix = new ThirdPartyApp();
    await prefix.sh(`mkdir lib work work/inbox; cp -R "${app.folder}/node_modules" lib/`);
    const mqb = "node ../lib/node_modules/@mqb/cli/dist/mqb.cjs";
    expect(await prefix.sh(`cd work; echo hello | ${mqb} copy - pigeonhole:inbox`)).toContain("copied 1 row");
  });
});

describe("a third-party plugin outside the workspace", () => {
  it("is discovered through the dependencies and listed with its components", async () => {
    const { code, output } = await app.mqb("plugins");
    expect({ code, output }).toMatchObject({ code: 0, output: expect.stringContaining("mqb-plugin-example") });
    for (const name of ["shelf", "countdown", "shout"]) expect(output).toContain(name);
  });

  it("works in a route with built-in endpoints", async () => {
    expect(await app.mqb("run", "--config", "mqb.yaml")).toEqual({ code: 0, output: expect.any(String) });
    expect(app.read("out.jsonl")).toBe('{"COUNT":3}\n{"COUNT":2}\n{"COUNT":1}\n{"COUNT":0}\n');
  });

  it("provides its URI scheme", async () => {
    const copied = await app.mqb("copy", "countdown:1", "file:copied.jsonl?format=raw", "--drain");
    expect(copied).toEqual({ code: 0, output: expect.stringContaining("copied 2 rows") });
    expect(app.read("copied.jsonl")).toBe('{"count":1}\n{"count":0}\n');
  });

  it("passes the conformance suites under node:test", async () => {
    app.copy(`${plugin}/test`, "test");
    const { code, output } = await app.node("--test", "test/conformance.test.js");
    expect(output.match(/^ *not ok .*(?:\n.*){0,15}/gm)).toBeNull();
    expect({ code, output }).toMatchObject({ code: 0, output: expect.stringMatching(/pass [1-9]\d+/) });
    expect(output).toMatch(/fail 0/);
  });

  it("has its options validated, with their location in the file", async () => {
    app.write("wrong.yaml", CONFIG.replace("from: 3", "form: 3"));
    const { code, output } = await app.mqb("run", "--config", "wrong.yaml");
    expect({ code, output }).toMatchObject({ code: 1 });
    expect(output).toContain("form");
    expect(output).toMatch(/wrong\.yaml:5:\d+/);
  });

  it("is rejected if it targets another plugin API version", async () => {
    const name = "mqb-plugin-future";
    app.addPackage(
      name,
      { mqb: { apiVersion: 99, endpoints: ["later"] } },
      {
        "index.js": countdownPlugin(`{ name: "${name}", apiVersion: 99, endpoints: {} }`),
      },
    );
    app.write("future.yaml", CONFIG.replace("countdown: { from: 3 }", "later: {}"));
    const { code, output } = await app.mqb("run", "--config", "future.yaml");
    app.removePackage(name);
    expect(code).toBe(1);
    expect(output).toMatch(/MQB_CORE_API_VERSION[\s\S]*mqb-plugin-future[\s\S]*99/);
  });

  it("is rejected if another plugin provides the same name", async () => {
    const name = "mqb-plugin-rival";
    app.addPackage(
      name,
      { mqb: { apiVersion: 2, endpoints: ["countdown"] } },
      {
        "index.js": countdownPlugin(`{ name: "${name}", apiVersion: 2, endpoints: {} }`),
      },
    );
    const { code, output } = await app.mqb("run", "--config", "mqb.yaml");
    app.removePackage(name);
    expect(code).toBe(1);
    expect(output).toMatch(/MQB_CORE_DUPLICATE_NAME/);
    for (const part of ["countdown", "mqb-plugin-example", name]) expect(output).toContain(part);
  });

  it("is named in the error if it is required but not installed", async () => {
    app.write("absent.yaml", `plugins: [mqb-plugin-absent]\n${CONFIG}`);
    const { code, output } = await app.mqb("run", "--config", "absent.yaml");
    expect(code).toBe(1);
    expect(output).toMatch(/the plugin mqb-plugin-absent is not installed/);
  });
});

describe("an optional package", () => {
  let user: ThirdPartyApp;
  const isInstalled = (name: string) => existsSync(join(user.folder, "node_modules", name));
  const tarballs: Record<string, string> = {};

  /** Like `npm i NAME…`, with the tarballs in place of a registry. */
  async function install(...names: string[]): Promise<void> {
    const manifest = JSON.parse(user.read("package.json"));
    for (const name of names) manifest.dependencies[name] = tarballs[name];
    user.write("package.json", manifest);
    await user.install();
  }

  /** Runs a command that must fail, and returns the packages in its install line. */
  async function missingPackages(...args: string[]): Promise<string[]> {
    const { code, output } = await user.mqb(...args);
    expect({ code, output }).toEqual({ code: args[0] === "copy" ? 3 : 1, output: expect.stringContaining("`npm i ") });
    return /`npm i (.+?)`/.exec(output)![1]!.split(" ");
  }

  beforeAll(() => {
    user = new ThirdPartyApp();
    const folder = process.env["MQB_TEST_TARBALLS"]!;
    for (const file of readdirSync(folder)) {
      tarballs[file.replace(/^mqb-(.+?)-\d.*/, "@mqb/$1")] = `file:${join(folder, file)}`;
    }
    // An override takes effect only if a package depends on it, so npm decides what is installed.
    user.write("package.json", { dependencies: {}, overrides: tarballs });
    return () => user[Symbol.dispose]();
  });

  it("is not installed with @mqb/http or the CLI", async () => {
    await install("@mqb/core", "@mqb/http");
    expect(["@mqb/net", "@mqb/parquet", "hyparquet"].filter(isInstalled)).toEqual(["@mqb/net"]);

    await install("@mqb/cli");
    expect(["@mqb/host", "@mqb/sql", "@modelcontextprotocol/sdk"].filter(isInstalled)).toEqual(["@mqb/host"]);
  }, 300_000);

  it("enables downloads", async () => {
    const server = createServer((_, response) => response.end("name\nAda\n")).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/users.csv?proxy=none`;

    await install(...(await missingPackages("copy", url, "users.jsonl")));
    expect(existsSync(join(user.folder, "users.jsonl"))).toBe(false);

    expect(await user.mqb("copy", url, "users.jsonl")).toMatchObject({ code: 0 });
    expect(user.read("users.jsonl")).toBe('{"name":"Ada"}\n');
  }, 300_000);

  it("enables verify", async () => {
    const tables = ["sqlite:a.db?table=users", "sqlite:b.db?table=users"];
    const packages = await missingPackages("verify", ...tables);
    await install(...packages, "@mqb/sqlite");

    user.write("users.csv", "name\nAda\n");
    for (const table of tables) await user.mqb("copy", "users.csv", table);
    expect(await user.mqb("verify", ...tables)).toMatchObject({ code: 0 });
  }, 300_000);

  it("enables the MCP server", async () => {
    await install(...(await missingPackages("mcp")));

    const request = JSON.stringify({ jsonrpc: "2.0", id: 1, method: "tools/list" });
    expect(await user.sh(`echo '${request}' | node_modules/.bin/mqb mcp`)).toContain('"name":"start_route"');
  }, 300_000);
});
