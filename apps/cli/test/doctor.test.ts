import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { ROUTE } from "./support/folder.ts";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();

const PROBED_PLUGIN = fileURLToPath(new URL("fixtures/probed.mjs", import.meta.url));
const route = (input: string): string => `routes:\n  r: { input: { probed: ${input} } }\n`;
const runDoctor = async (input: string, ...args: string[]) => {
  folder.write("config.yml", route(input));
  return await folder.mqb(["doctor", "--plugin", PROBED_PLUGIN, ...args]);
};

describe("mqb doctor", () => {
  it("exits with 0 if all checks pass, and changes nothing", async () => {
    folder.write("config.yml", ROUTE);
    folder.write("in.jsonl", "{}\n");
    const { code, stdout } = await folder.mqb(["doctor"]);
    expect(stdout).toMatch(/^ {2}ok {5}input\.file exists: in\.jsonl has 3 bytes$/m);
    expect(stdout).toMatch(/^ {2}ok {5}output\.file writable: /m);
    expect(stdout).toMatch(/\n1 route probed; no problems\n$/);
    expect(code).toBe(0);
    expect(readdirSync(folder.path).sort()).toEqual(["config.yml", "in.jsonl"]);
    expect(readFileSync(`${folder.path}/in.jsonl`, "utf8")).toBe("{}\n");
  });

  it("exits with 4 and a hint if a check fails", async () => {
    folder.write("config.yml", ROUTE);
    const { code, stdout } = await folder.mqb(["doctor"]);
    expect(code).toBe(4);
    expect(stdout).toMatch(/FAILED input\.file exists: there is no file in\.jsonl\n +check the path/);
    expect(stdout).toContain("1 check failed");
  });

  it("detects a route that reads its own output", async () => {
    const to = async (topic: string) => {
      const end = (name: string): string => `{ probed: { result: topic, topic: ${name} } }`;
      folder.write("config.yml", `routes:\n  r:\n    input: ${end("a")}\n    output: ${end(topic)}\n`);
      return await folder.mqb(["doctor", "--plugin", PROBED_PLUGIN]);
    };
    const loop = await to("a");
    expect([loop.code, loop.stdout]).toEqual([
      4,
      expect.stringMatching(/FAILED output\.probed loop: input\.probed reads from it/),
    ]);
    expect((await to("b")).code).toBe(0);
  });

  it("probes nested endpoints, and only the named routes", async () => {
    folder.write(
      "config.yml",
      `routes:
  a:
    input: { file: { path: in.jsonl } }
    output: { file: { path: out.jsonl }, middlewares: [{ dlq: { endpoint: { file: { path: in.jsonl/no } } } }] }
  b: { input: { file: { path: absent } } }
`,
    );
    folder.write("in.jsonl", "{}\n");
    const { code, stdout } = await folder.mqb(["doctor", "a"]);
    expect(stdout).toContain("output.middlewares[0].dlq.endpoint.file exists");
    expect(stdout).not.toContain("absent");
    expect(code).toBe(0);
  });

  it("exits with 1 for an invalid configuration, and with 3 if only a plugin is missing", async () => {
    folder.write("in.jsonl", "{}\n");
    folder.write("config.yml", ROUTE.replace("out.jsonl }", "out.jsonl, x: 1 }"));
    expect((await folder.mqb(["doctor"])).code).toBe(1);
    folder.write("config.yml", ROUTE.replace("file: { path: out.jsonl }", "kafka: { topic: x, url: h }"));
    expect((await folder.mqb(["doctor"])).code).toBe(3);
  });

  it("prints one JSON document with --json", async () => {
    const { code, stdout } = await runDoctor("{ result: denied, password: geheim-99 }", "--json");
    expect(code).toBe(4);
    expect(JSON.parse(stdout)).toEqual({
      ok: false,
      exit_code: 4,
      routes: [
        {
          name: "r",
          problems: [],
          targets: [
            {
              path: "input.probed",
              name: "probed",
              probed: true,
              checks: [
                { check: "credentials", ok: false, detail: "the server refused *** as a password", hint: "ask" },
              ],
            },
            {
              path: "output",
              name: "null",
              probed: true,
              checks: [expect.objectContaining({ check: "reachable", ok: true })],
            },
          ],
        },
      ],
    });
  });

  it("reports a probe that throws or times out as unreachable", async () => {
    expect((await runDoctor("{ result: throw }")).stdout).toMatch(/FAILED input\.probed reachable: connection reset/);
    const silent = await runDoctor("{ result: nothing }", "--timeout", "1");
    expect([silent.code, silent.stdout]).toEqual([4, expect.stringContaining("no response within 1000 ms")]);
  });

  it("compares the server's clock with the local one", async () => {
    const ahead = await runDoctor("{ result: later }");
    expect(ahead.stdout).toMatch(/FAILED input\.probed clock: the server's clock is \d+\.\d s ahead/);
    expect((await runDoctor("{ result: now }")).stdout).toMatch(
      /ok {5}input\.probed clock: the clocks are at most 0\.0 s apart/,
    );
  });

  it("does not open a source that has no probe", async () => {
    folder.write("config.yml", `routes:\n  s: { input: { unprobed: {} } }\n`);
    const { code, stdout } = await folder.mqb(["doctor", "--plugin", PROBED_PLUGIN]);
    expect(stdout).toMatch(/\? {5}input\.unprobed: not probed/);
    expect(stdout).not.toContain("received");
    expect(code).toBe(0);
  });

  it("probes the state stores that the route uses", async () => {
    const good = await runDoctor('{ result: now, checkpoints: "file:state/s.json" }');
    expect(good.stdout).toMatch(/ok {5}input\.probed\.checkpoints exists: .*s\.json is created by the first write/);
    expect(good.code).toBe(0);
    folder.write("s.json", "no json");
    expect((await runDoctor('{ result: now, checkpoints: "file:s.json" }')).stdout).toMatch(
      /FAILED input\.probed\.checkpoints exists/,
    );
    const none = await runDoctor('{ result: now, checkpoints: "ftp://h" }');
    expect([none.code, none.stdout]).toEqual([1, expect.stringMatching(/cannot start: .*no state store for "ftp:"/)]);
    expect(readdirSync(folder.path).sort()).toEqual(["config.yml", "s.json"]);
  });
});
