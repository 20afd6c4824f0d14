import { describe, expect, it } from "vitest";
import { startCli } from "./support/cli.ts";
import { folderPerTest, ROUTE } from "./support/folder.ts";

const folder = folderPerTest();

describe("common first steps", () => {
  it("mqb without arguments or a configuration prints the help and exits", async () => {
    const { code, stdout, stderr } = await folder.mqb([]);
    expect(code).toBe(2);
    expect(stdout).toContain("mqb copy orders.csv orders.jsonl");
    expect(stderr).toContain("no configuration found");
  });

  it("mqb check finds mqb.yaml", async () => {
    folder.write("mqb.yaml", ROUTE);
    const { code, stdout } = await folder.mqb(["check"]);
    expect(code).toBe(0);
    expect(stdout).toMatch(/mqb\.yaml.*1 route/);
  });

  it("mqb check rejects state stores that no plugin provides", async () => {
    folder.write(
      "mqb.yaml",
      `input:
  sequence: { endpoints: [{ memory: { topic: a } }], cursor_id: c, checkpoint_store: "nosuch://h/p" }
  middlewares: [{ aggregate: { key: "\${payload:k}", into: n, expression: "1", store: "nowhere://h/d" } }]
`,
    );
    const { code, stdout, stderr } = await folder.mqb(["check"]);
    expect(code).toBe(1);
    expect(stdout + stderr).toMatch(/state store.*nosuch[\s\S]*state store.*nowhere/);
  });

  it("format=jsonl suggests raw", async () => {
    const { stderr } = await folder.mqb(["copy", "file:a?format=jsonl", "-"]);
    expect(stderr).toContain("for plain JSON lines write raw");
  });

  it("a copy that keeps running logs a dropped row immediately", async () => {
    folder.write("in.txt", "not json\n");
    const running = startCli(["copy", "in.txt", "out.csv", "--follow"], { cwd: folder.path });
    await running.stderr(/ERROR/i);
    running.child.kill("SIGTERM");
    expect((await running.done).code).toBe(1);
  });

  it("plugins info reports a URI scheme that the manifest omits", async () => {
    folder.write(
      "p/package.json",
      JSON.stringify({ name: "p", type: "module", mqb: { apiVersion: 1, endpoints: ["e"] } }),
    );
    folder.write(
      "p/index.js",
      `export default { [Symbol.for("mqb.plugin")]: true, name: "p", apiVersion: 1,
        endpoints: { e: { description: "", schema: {} } }, schemes: { es: { endpoint: "e" } } };`,
    );
    const { code, stderr } = await folder.mqb(["plugins", "info", "p", "--plugin", "./p"]);
    expect(code).toBe(1);
    expect(stderr).toMatch(/"es"[\s\S]*mqb\.schemes/);
  });
});
