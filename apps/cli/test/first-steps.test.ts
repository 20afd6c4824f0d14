import { describe, expect, it } from "vitest";
import { ROUTE } from "./support/folder.ts";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();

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

  it("format=jsonl suggests raw", async () => {
    const { stderr } = await folder.mqb(["copy", "file:a?format=jsonl", "-"]);
    expect(stderr).toContain("for plain JSON lines write raw");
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
