import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { ROUTE } from "./support/folder.ts";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();

describe("common first steps", () => {
  it("mqb without arguments or a configuration prints the help and exits", async () => {
    const { code, stdout, stderr } = await folder.mqb([]);
    expect(code).toBe(2);
    expect(stdout).toContain("Usage: mqb <command>");
    expect(stderr).toContain("no configuration found");
  });

  it("mqb check finds mqb.yaml", async () => {
    folder.write("mqb.yaml", ROUTE);
    const { code, stdout } = await folder.mqb(["check"]);
    expect(code).toBe(0);
    expect(stdout).toMatch(/mqb\.yaml.*1 route/);
  });

  it("copy detects the separator of a CSV file", async () => {
    folder.write("in.csv", "id;price\n1;1,50\n");
    expect((await folder.mqb(["copy", "in.csv", "out.jsonl"])).code).toBe(0);
    expect(readFileSync(join(folder.path, "out.jsonl"), "utf8")).toBe('{"id":"1","price":"1,50"}\n');
  });

  it.each([
    ["csv.columns", Buffer.from("id,name\n1,a,extra\n")],
    ["csv.encoding", Buffer.from("id,name\n1,Müller\n", "latin1")],
  ])("copy fails at a CSV row that it cannot read exactly, and suggests %s", async (option, csv) => {
    writeFileSync(join(folder.path, "in.csv"), csv);
    const { code, stderr } = await folder.mqb(["copy", "in.csv", "out.jsonl"]);
    expect(code).toBe(1);
    expect(stderr).toContain("(line 2)");
    expect(stderr).toContain(option);
  });

  it("copy names the file and record of a rejected row, also after a filter and an edit", async () => {
    folder.write("in.csv", `n,k\n1,a\n2,a\n3,a\n4,${"x".repeat(300)}\n`);
    const target = "out/${payload:k}.jsonl";
    const { stderr } = await folder.mqb([
      "copy",
      "in.csv|edit?remove=n",
      target,
      "--filter",
      "n > 1",
      "--batch-size",
      "2",
    ]);
    expect(stderr).toMatch(/dropped record 4 of in\.csv: .*\n.*COPY_DROPPED/);
  });

  it("format=jsonl means raw", async () => {
    folder.write("lines", '{"a":1}\n');
    await folder.mqb(["copy", "file:lines?format=jsonl", "lines.csv", "--drain"]);
    expect(readFileSync(`${folder.path}/lines.csv`, "utf8")).toBe("a\n1\n");
  });

  it("plugins info reports a URI scheme that the manifest omits", async () => {
    folder.write(
      "p/package.json",
      JSON.stringify({ name: "p", type: "module", mqb: { apiVersion: 2, endpoints: ["e"] } }),
    );
    folder.write(
      "p/index.js",
      `export default { [Symbol.for("mqb.plugin")]: true, name: "p", apiVersion: 2,
        endpoints: { e: { description: "", schema: {} } }, schemes: { es: { endpoint: "e" } } };`,
    );
    const { code, stderr } = await folder.mqb(["plugins", "info", "p", "--plugin", "./p"]);
    expect(code).toBe(1);
    expect(stderr).toMatch(/"es"[\s\S]*mqb\.schemes/);
  });
});
