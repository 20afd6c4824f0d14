import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Names } from "@mqb/config/uri";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { discoverPlugins } from "../src/plugins/discover.ts";
import { packagesNextToCli } from "../src/plugins/installation.ts";
import { loadRegistry } from "../src/plugins/load.ts";
import { entryOf } from "../src/plugins/package-folder.ts";
import { installation } from "./support.ts";

let root: string;
beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), "mqb-plugins-")));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

function write(path: string, content: string | object): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), typeof content === "string" ? content : JSON.stringify(content));
}

/** The source of a plugin without imports, which needs no installation. */
function source(name: string, parts: { endpoints?: string[]; apiVersion?: number } = {}): string {
  const endpoints = Object.fromEntries((parts.endpoints ?? []).map((one) => [one, { description: name, schema: {} }]));
  return `export default { [Symbol.for("mqb.plugin")]: true, name: ${JSON.stringify(name)}, apiVersion: ${parts.apiVersion ?? 2}, endpoints: ${JSON.stringify(endpoints)} };`;
}

function install(name: string, mqb: object | undefined, module: string, folder = ""): void {
  write(join(folder, "node_modules", name, "package.json"), {
    name,
    version: "1.2.3",
    type: "module",
    exports: { ".": { import: "./main.js" } },
    mqb,
  });
  write(join(folder, "node_modules", name, "main.js"), module);
}

function names(...endpoints: string[]): Names {
  return {
    endpoints: new Set(endpoints),
    middlewares: new Set(),
    schemes: new Set(),
    stores: new Set(),
    expressions: false,
  };
}

const discover = (listed: string[] = [], folder = root, environment = {}) =>
  discoverPlugins({ installation, cwd: root, environment, plugins: listed }, folder);

describe("the packages next to the CLI", () => {
  const neighbors = (cli: string) => packagesNextToCli(join(root, cli)).map(({ json }) => json["name"]);

  it("are all global packages after npm install -g", () => {
    // nvm has a package.json above the global prefix.
    write("package.json", { name: "nvm" });
    for (const name of ["@mqb/cli", "@mqb/postgres", "mqb-plugin-a"]) install(name, undefined, "", "lib");
    expect(neighbors("lib/node_modules/@mqb/cli")).toEqual(["@mqb/cli", "@mqb/postgres", "mqb-plugin-a"]);
  });

  it.each(["node_modules/@mqb/cli", "node_modules/.pnpm/@mqb+cli@1/node_modules/@mqb/cli"])(
    "are only the direct dependencies if a package.json owns the installation: %s",
    (cli) => {
      write("package.json", { dependencies: { "@mqb/postgres": "1" } });
      for (const name of ["@mqb/postgres", "mqb-plugin-transitive"]) install(name, undefined, "");
      expect(neighbors(cli)).toEqual(["@mqb/postgres"]);
    },
  );
});

describe("a plugin in MQB_PLUGIN_DIR", () => {
  const inDirectory = (listed: string[] = []) => {
    install(
      "mqb-plugin-a",
      { apiVersion: 2, endpoints: ["aaa"] },
      source("mqb-plugin-a", { endpoints: ["aaa"] }),
      "far",
    );
    return discover(listed, root, { MQB_PLUGIN_DIR: join(root, "far/node_modules") });
  };

  it.each([[[]], [["mqb-plugin-a"]]])("is found with --plugin %j", async (listed) => {
    const registry = await loadRegistry(inDirectory(listed), names("aaa"));
    expect(registry.endpoint("aaa")?.plugin).toBe("mqb-plugin-a");
  });

  it("yields to a dependency of the project that provides the same name", async () => {
    install("mqb-plugin-b", { apiVersion: 2, endpoints: ["aaa"] }, source("mqb-plugin-b", { endpoints: ["aaa"] }));
    write("package.json", { dependencies: { "mqb-plugin-b": "1" } });
    expect((await loadRegistry(inDirectory(), names("aaa"))).endpoint("aaa")?.plugin).toBe("mqb-plugin-b");
  });
});

describe("plugins are found", () => {
  it("among the dependencies of the nearest package.json that carry a manifest, without importing them", () => {
    install("mqb-plugin-a", { apiVersion: 2, endpoints: ["aaa"] }, "throw new Error('imported')");
    install("not-a-plugin", undefined, "throw new Error('imported')");
    install("mqb-plugin-unlisted", { apiVersion: 2, endpoints: ["bbb"] }, "");
    write("package.json", { dependencies: { "mqb-plugin-a": "1", "not-a-plugin": "1", "mqb-plugin-gone": "1" } });
    mkdirSync(join(root, "conf/deep"), { recursive: true });
    const found = discover([], join(root, "conf/deep")).filter((plugin) => plugin.origin !== "bundled");
    expect(found).toMatchObject([
      { name: "mqb-plugin-a", version: "1.2.3", origin: "project", manifest: { endpoints: ["aaa"] } },
    ]);
  });

  it("among the dependencies of the application", () => {
    const bundled = discover().filter((plugin) => plugin.origin === "bundled");
    expect(bundled.map((plugin) => plugin.name).sort()).toEqual([
      "@mqb/expression",
      "@mqb/file",
      "@mqb/schedule",
      "@mqb/standard",
    ]);
  });

  it("by package name, directory or file if they are listed", () => {
    install("mqb-plugin-a", { apiVersion: 2 }, "");
    write("local/package.json", { name: "local", mqb: { apiVersion: 2, endpoints: ["here"] } });
    write("lone.mjs", "");
    const found = discover(["mqb-plugin-a", "./local", "./lone.mjs"]);
    expect(found.slice(0, 3).map((plugin) => [plugin.name, plugin.origin])).toEqual([
      ["mqb-plugin-a", "listed"],
      ["local", "listed"],
      ["./lone.mjs", "listed"],
    ]);
  });

  it("or are reported as missing, with the directory that was searched", () => {
    expect(() => discover(["mqb-plugin-gone"])).toThrow(
      expect.objectContaining({ code: "MQB_HOST_PLUGIN_MISSING", hint: "install mqb-plugin-gone" }),
    );
    expect(() => discover(["./gone.mjs"])).toThrow(
      expect.objectContaining({ message: expect.stringContaining(root), hint: "check the path" }),
    );
  });

  it("never in a native library", () => {
    expect(() => discover(["./libmq_bridge_x.so"])).toThrow(
      expect.objectContaining({ code: "MQB_HOST_PLUGIN_NATIVE" }),
    );
  });

  it("resolves the entry by exports, else main, else index.js", () => {
    const entry = (json: object) => entryOf({ folder: "/p", json: json as never });
    expect(entry({ exports: "./a.js" })).toBe("/p/a.js");
    expect(entry({ exports: { ".": { types: "./t.d.ts", require: "./r.cjs", import: { default: "./i.js" } } } })).toBe(
      "/p/i.js",
    );
    expect(entry({ exports: { default: ["./d.js"] } })).toBe("/p/d.js");
    expect([entry({ main: "m.js" }), entry({})]).toEqual(["/p/m.js", "/p/index.js"]);
  });
});

describe("only what a configuration names is imported", () => {
  it("and the rest is known for suggestions", async () => {
    install("mqb-plugin-a", { apiVersion: 2, endpoints: ["aaa"] }, source("mqb-plugin-a", { endpoints: ["aaa"] }));
    install("mqb-plugin-b", { apiVersion: 2, endpoints: ["bbb"] }, "throw new Error('imported')");
    write("package.json", { dependencies: { "mqb-plugin-a": "1" }, optionalDependencies: { "mqb-plugin-b": "1" } });
    const registry = await loadRegistry(discover(), names("aaa", "title"));
    expect(registry.plugins.map((plugin) => plugin.name)).toEqual(["mqb-plugin-a"]);
    expect(registry.names("endpoint")).toEqual(expect.arrayContaining(["aaa", "bbb"]));
    expect(registry.packageFor("endpoint", "kafka")).toBe("@mqb/kafka");
  });

  it("and a package that is installed is never suggested", async () => {
    install("@mqb/kafka", { apiVersion: 2 }, "");
    write("package.json", { dependencies: { "@mqb/kafka": "1" } });
    expect((await loadRegistry(discover(), names())).packageFor("endpoint", "kafka")).toBeUndefined();
  });

  it("in addition to the listed plugins", async () => {
    write("lone.mjs", source("lone", { endpoints: ["mine"] }));
    expect((await loadRegistry(discover(["./lone.mjs"]), names())).endpoint("mine")).toMatchObject({ plugin: "lone" });
  });
});

describe("a plugin that cannot be used", () => {
  const loading = async (endpoint = "aaa", listed: string[] = []) => {
    write("package.json", { dependencies: { "mqb-plugin-a": "1", "mqb-plugin-b": "1" } });
    try {
      await loadRegistry(discover(listed), names(endpoint));
    } catch (error) {
      return error as { code: string; message: string; cause?: Error };
    }
    throw new Error("nothing was refused");
  };

  it("imports all providers of a shared endpoint", async () => {
    const shared = { apiVersion: 2, endpoints: ["sql"], shared: ["sql"] };
    const module = (name: string) =>
      source(name, { endpoints: ["sql"] }).replace('"description"', '"shared":true,"description"');
    for (const name of ["mqb-plugin-a", "mqb-plugin-b"]) install(name, shared, module(name));
    write("package.json", { dependencies: { "mqb-plugin-a": "1", "mqb-plugin-b": "1" } });
    const registry = await loadRegistry(discover(), names("sql"));
    expect(registry.plugins.map(({ name }) => name)).toEqual(["mqb-plugin-a", "mqb-plugin-b"]);
    expect(registry.endpoint("sql")?.plugin).toBe("mqb-plugin-a");
  });

  it("names both packages that claim a name which is used", async () => {
    install("mqb-plugin-a", { apiVersion: 2, endpoints: ["aaa"] }, "");
    install("mqb-plugin-b", { apiVersion: 2, endpoints: ["aaa"] }, "");
    const error = await loading();
    expect(error.code).toBe("MQB_CORE_DUPLICATE_NAME");
    expect(error.message).toMatch(/"aaa".*mqb-plugin-a and mqb-plugin-b/);
  });

  it("is overridden by a listed plugin", async () => {
    install(
      "mqb-plugin-a",
      { apiVersion: 2, endpoints: ["aaa", "more"] },
      source("mqb-plugin-a", { endpoints: ["aaa", "more"] }),
    );
    write("package.json", { dependencies: { "mqb-plugin-a": "1" } });
    write("lone.mjs", source("lone", { endpoints: ["aaa"] }));
    const registry = await loadRegistry(discover(["./lone.mjs"]), names("aaa", "more"));
    expect([registry.endpoint("aaa")!.plugin, registry.endpoint("more")!.plugin]).toEqual(["lone", "mqb-plugin-a"]);
  });

  it("reports the API version of its manifest", async () => {
    install("mqb-plugin-a", { apiVersion: 99, endpoints: ["aaa"] }, "throw new Error('imported')");
    expect(await loading()).toMatchObject({
      code: "MQB_CORE_API_VERSION",
      message: expect.stringMatching(/mqb-plugin-a requires plugin API version 99/),
    });
  });

  it("is ignored unless one of its names is used", async () => {
    install("mqb-plugin-a", { apiVersion: 99, endpoints: ["aaa"] }, "throw new Error('imported')");
    write("package.json", { dependencies: { "mqb-plugin-a": "1" } });
    await expect(loadRegistry(discover(), names("other"))).resolves.toBeDefined();
  });

  it("is reported as one that failed to load, with the cause, not as an unknown endpoint", async () => {
    install("mqb-plugin-a", { apiVersion: 2, endpoints: ["aaa"] }, "throw new Error('its own fault')");
    const error = await loading();
    expect(error).toMatchObject({ code: "MQB_HOST_PLUGIN_LOAD", message: expect.stringContaining("mqb-plugin-a") });
    expect(error.cause!.message).toBe("its own fault");
  });

  it("is reported if it is not a plugin, or provides less than its manifest lists", async () => {
    install("mqb-plugin-a", { apiVersion: 2, endpoints: ["aaa"] }, "export default { name: 'x' }");
    expect(await loading()).toMatchObject({
      code: "MQB_CORE_NOT_A_PLUGIN",
      message: expect.stringContaining("mqb-plugin-a"),
    });
    install("mqb-plugin-b", { apiVersion: 2, endpoints: ["bbb"] }, source("mqb-plugin-b"));
    expect(await loading("bbb")).toMatchObject({
      code: "MQB_HOST_PLUGIN_MANIFEST",
      message: expect.stringMatching(/mqb-plugin-b.*endpoint "bbb"/),
    });
  });
});
