import { appendFileSync, chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { localProcesses, operations } from "@mqb/host";
import { describe, expect, it, onTestFinished } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";
import { startMain } from "./support/main.ts";

const folder = inProcessFolder();

const configuration = (middlewares: string): string => `routes:
  orders:
    input: { file: { path: in.txt, format: raw } }
    output:
      file: { path: out.txt, format: raw }
      middlewares: [${middlewares} { dlq: { endpoint: { file: { path: dead.jsonl } } } }]
`;

describe("mqb dlq", () => {
  it("lists, shows and replays letters, and escapes their control characters", async () => {
    folder.write("in.txt", '{"id":1}\nnot \x1b[2J JSON\n');
    folder.write("mqb.yaml", configuration("{ transform: { schema: { type: object } } },"));
    await folder.mqb(["run", "--drain", "--no-metrics"]);
    const { stdout } = await folder.mqb(["dlq", "list", "orders"]);
    expect(stdout).toMatch(
      /^COUNT +REASON +CAUSE +ERROR\n1 +MQB_\w+ +[0-9a-f]{8} .+\n\nID .*\n.* not \\u001b\[2J JSON\n$/,
    );
    const id = /^[0-9a-f]{16}/m.exec(stdout)![0];
    expect((await folder.mqb(["dlq", "show", "orders", id])).stdout).toMatch(
      /attempts: +1\n.*not \\u001b\[2J JSON\n$/s,
    );

    expect(await folder.mqb(["dlq", "replay", "orders"])).toMatchObject({ code: 2 });
    expect(await folder.mqb(["dlq", "replay", "orders", "--all"])).toMatchObject({
      code: 1,
      stdout: expect.stringContaining("replayed 0 dead letters; 1 failed again"),
    });
    folder.write("mqb.yaml", configuration(""));
    expect(await folder.mqb(["dlq", "replay", "orders", id])).toMatchObject({ code: 0 });
    expect(await folder.mqb(["dlq", "replay", "orders", id])).toMatchObject({ code: 1 });
    expect(readFileSync(join(folder.path, "out.txt"), "utf8")).toBe('{"id":1}\nnot \x1b[2J JSON\n');
    expect((await folder.mqb(["dlq", "list", "orders"])).stdout).toBe("no dead letters\n");
  });

  it("pages, searches, discards and edits", async () => {
    const dlq = (command: string, ...args: string[]) => folder.mqb(["dlq", command, "orders", ...args]);
    folder.write("in.txt", "first\nsecond\nthird\n");
    folder.write("mqb.yaml", configuration("{ transform: { schema: { type: object } } },"));
    await folder.mqb(["run", "--drain", "--no-metrics"]);
    const after = /--after (\S+)/.exec((await dlq("list", "--limit", "2")).stdout)![1]!;
    const [, id] = /PAYLOAD\n(\w+) .* third\n$/.exec((await dlq("list", "--after", after)).stdout)!;
    expect(await dlq("discard", "--search", "second")).toMatchObject({ code: 2 });
    expect(await dlq("discard", "--search", "second", "--yes")).toMatchObject({ stdout: "discarded 1 dead letter\n" });
    folder.write("edited.json", '{"id":3}');
    expect(await dlq("replay", id!, "--payload-file", "edited.json")).toMatchObject({ code: 0 });
    expect(readFileSync(join(folder.path, "out.txt"), "utf8")).toBe('{"id":3}\n');
    expect((await dlq("list")).stdout).toMatch(/PAYLOAD\n.* first\n$/);
  });
});

describe.skipIf(process.platform === "win32")("mqb top and mqb tap", () => {
  it("observe a plain mqb run through a private, read-only socket", async () => {
    // Socket paths are limited to about 100 bytes, so the directory is not nested in the test's own.
    const env = { XDG_RUNTIME_DIR: mkdtempSync("/tmp/mqb-") };
    folder.write("in.txt", "");
    folder.write("mqb.yaml", configuration(""));
    const options = { cwd: folder.path, env };
    const run = startMain(["run", "--no-metrics"], options);
    onTestFinished(() => run.stop().then(() => rmSync(env.XDG_RUNTIME_DIR, { recursive: true })));
    await run.waitFor(/Started 1/);

    const tap = startMain(["tap", "orders", "--limit", "1"], options);
    await tap.waitFor(/tapping route orders/);
    appendFileSync(join(folder.path, "in.txt"), "a\x1b]0;title\x07\n");
    expect(await tap.done).toMatchObject({ code: 0, stdout: "a\\u001b]0;title\\u0007\n" });
    const top = async () => (await folder.mqb(["top", "--once", "--interval", "0.1"], env)).stdout;
    await expect.poll(top).toMatch(/orders +file -> file +running .* 1 +0 +0\n$/);
    expect((await folder.mqb(["tap", "order"], env)).stderr).toContain('did you mean "orders"');

    const stopping = localProcesses(env)[0]!.execute(
      operations.routeStop,
      { name: "orders" },
      new AbortController().signal,
    );
    await expect(stopping).rejects.toThrow("serves only");
    const sockets = join(env.XDG_RUNTIME_DIR, `mqb-${process.getuid!()}`);
    await run.stop();
    expect(readdirSync(sockets)).toEqual([]);
    chmodSync(sockets, 0o777);
    expect((await folder.mqb(["top", "--once"], env)).stderr).toContain("can be read or written by others");
  });
});

describe("mqb test", () => {
  const ROUTE = `routes:
  orders:
    input:
      file: { path: missing.jsonl }
      middlewares: [{ deduplication: { key: "\${payload:id}", store: "keys", ttl_seconds: 60 } }]
    output:
      file: { path: out.jsonl }
      middlewares:
        - lookup: { from: { memory: { topic: users, request_reply: true } }, into: user }
        - filter: "total > 0"
        - transform: { schema: { type: object, required: [total] } }
        - dlq: { endpoint: { file: { path: dead.jsonl } } }
`;
  const LOOKUP = 'responses: { "output.middlewares[0].lookup.from": [{ payload: { name: Ada } }] }';

  it("compares outputs and dead letters exactly, and touches no endpoint or state", async () => {
    folder.write("mqb.yaml", ROUTE);
    folder.write(
      "mqb.test.yaml",
      `tests:
  - name: enriches
    input: [{ payload: { id: 9007199254740993, total: 5 } }, '{"id":9007199254740993}', '{"id":2,"total":0}']
    ${LOOKUP}
    output: [{ payload: { user: { name: Ada }, total: 5, id: 9007199254740993 } }]
  - name: rounds
    input: [{ payload: { id: 9007199254740993, total: 5 } }]
    ${LOOKUP}
    output: [{ payload: { id: 9007199254740992, total: 5, user: { name: Ada } } }, more]
  - name: rejects
    input: [not JSON]
    dead_letters: [{ payload: not JSON, metadata: { mqb.dlq.attempts: 1 } }]
  - name: forgets the lookup
    input: [{ payload: { id: 1, total: 5 } }]
`,
    );
    const { code, stdout } = await folder.mqb(["test"]);
    expect(stdout.split("\n").slice(0, 7)).toEqual([
      "ok    orders: enriches",
      "FAIL  orders: rounds",
      expect.stringMatching(/output\[0\]: expected .*740992.*, got .*740993/),
      "      output[1]: missing more",
      "ok    orders: rejects",
      "FAIL  orders: forgets the lookup",
      expect.stringContaining("lookup.from was queried, but the test has no responses for it"),
    ]);
    expect(code).toBe(1);
    expect(readdirSync(folder.path).sort()).toEqual(["mqb.test.yaml", "mqb.yaml"]);
  });

  it("rejects an unknown field instead of ignoring an expectation", async () => {
    folder.write("mqb.yaml", ROUTE);
    folder.write("a.yaml", "tests: [{ name: a, input: [x], outputs: [x] }]");
    expect(await folder.mqb(["test", "a.yaml"])).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/a\.yaml is not valid\n +tests\[0\]: .*"outputs"/),
    });
  });
});
