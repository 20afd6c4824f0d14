import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";

const folder = inProcessFolder();
const read = (name: string): string => readFileSync(join(folder.path, name), "utf8");

/** Writes the route `a`, whose first key is at line 3, column 5. */
function writeRoute(...lines: string[]): void {
  folder.write("config.yml", `routes:\n  a:\n${lines.map((line) => `    ${line}\n`).join("")}`);
  folder.write("in.jsonl", '{"id":1,"s":"draft"}\n{"id":1,"s":"paid"}\n{"id":1,"s":"paid"}\n');
}

const FROM = "from: in.jsonl";
const TO = "to: out.csv";
const STEPS = ["steps:", "  - filter: s == 'paid'", "  - deduplication: { key: id }"];
const LONG_WORDS = /middlewares\[|(?:input|output)\.\w|last to first|this copy| --\w/;

describe("a short route", () => {
  it("runs its steps in the written order", async () => {
    writeRoute(FROM, ...STEPS, TO);
    expect(await folder.mqb(["check", "--strict"])).toMatchObject({ code: 0 });
    expect(await folder.mqb(["run", "--drain"])).toMatchObject({ code: 0 });
    expect(read("out.csv")).toBe("id,s\n1,paid\n");
  });

  it.each(['"id,s"', "[id, s]", '[id, "${payload:s}"]'])("deduplicates by the fields %s", async (key) => {
    writeRoute(FROM, `steps: [{ deduplication: { key: ${key} } }]`, TO);
    expect(await folder.mqb(["run", "--drain"])).toMatchObject({ code: 0 });
    expect(read("out.csv")).toBe("id,s\n1,draft\n1,paid\n");
  });

  it("takes URIs, numbers and booleans from variables and files", async () => {
    writeRoute(
      "from: ${DIR}/in.jsonl",
      'steps: [{ deduplication: { key: id, ttl_seconds: "${TTL}" } }]',
      'to: { uri: "${file:target}", csv: { header: "${HEADER}", columns: [id, s] } }',
      "exit_on_empty: ${ENDS}",
    );
    folder.write("target", "$out.csv\n");
    expect(await folder.mqb(["run"], { DIR: ".", TTL: "60", HEADER: "false", ENDS: "true" })).toMatchObject({
      code: 0,
    });
    expect(read("$out.csv")).toBe("1,draft\n");
  });

  it.each([
    ["from: in.jsonl\nto: out.csv", { MQB__TO__CSV__SEPARATOR: ";" }],
    ["", { MQB__ROUTES__A__FROM: "in.jsonl", MQB__ROUTES__A__TO: "out.csv?csv.separator=;" }],
    ["x-to: &to { to: 'out.csv?csv.separator=;' }\na: { from: in.jsonl, <<: *to }", {}],
  ])("is found in %j with %j", async (text, variables) => {
    writeRoute();
    folder.write("config.yml", text);
    expect(await folder.mqb(["run", "--drain"], variables)).toMatchObject({ code: 0 });
    expect(read("out.csv")).toMatch(/^id;s\n/);
  });

  it("leaves the name `steps` to a long route", async () => {
    folder.write("config.yml", "steps: { input: { static: a } }");
    expect(JSON.parse((await folder.mqb(["check", "--json"])).stdout).routes).toMatchObject([
      { name: "steps", ok: true },
    ]);
  });

  it.each([
    [[FROM, TO, "steps:", "  - metrics", "  - filter: a >"], /:7:9 routes.a.steps\[1\].filter: /],
    [[FROM, TO, "steps:", "  - fliter: a"], /:6:9 routes.a.steps\[0\].fliter: .*"filter"/],
    [[FROM, TO, "steps:", "  - retry: { max_attempts: x }"], /:6:32 routes.a.steps\[0\].retry.max_attempts: .*integer/],
    [[FROM, "to:", "  uri: out.csv", "  fromat: raw"], /:6:7 routes.a.to.fromat: .*"format"/],
    [[FROM, "to:", "  - out.csv", "  - { uri: b.csv, format: cvs }"], /:6:\d+ routes.a.to\[1\].format: .*"csv"/],
    [[FROM, "to: out.csv?format=cvs"], /:4:\d+ routes.a.to/],
    [[FROM, "to: file:out.bin|compression|pack"], /routes.a.to.\w+: .*put the step "(pack" before|compression" after)/],
    [[FROM, "to: out.csv?delete=true"], /^error.*routes.a.to.delete: .*no effect/],
    [[FROM, "to: in.jsonl"], /:4:5 routes.a.to/],
    [[FROM, TO, "setps: []"], /:5:5 routes.a.setps: .*"steps"/],
    [[FROM, "output: { file: { path: a } }"], /:4:5 routes.a.output: .*long form/],
    [["input: in.jsonl"], /:3:\d+ routes.a.input: .*from/],
    [["from: ${KAFKA}/orders", TO], /^error.*:3:5 routes.a.from: .*KAFKA[\s\S]*1 error; /],
    [["from: $KAFKA/orders", TO], /^error.*:3:5 routes.a.from: .*KAFKA/],
    [
      [FROM, TO, "steps:", '  - deduplication: { key: "${metadata:mqb.id}" }', '  - id: "${payload:id}"'],
      /routes.a.steps\[0\].deduplication.key: .*needs the metadata/,
    ],
  ])("reports the mistake of %j where it is written", async (lines, expected) => {
    writeRoute(...lines);
    const { stdout } = await folder.mqb(["check"]);
    expect(stdout).toMatch(expected);
    expect(stdout).not.toMatch(LONG_WORDS);
  });

  it("prints the install line of a missing plugin", async () => {
    writeRoute("from: kafka://localhost/orders", TO);
    expect(await folder.mqb(["check"])).toMatchObject({ code: 3, stdout: expect.stringMatching(/npm .*@mqb\/kafka/) });
  });

  it.each([
    [
      ["explain"],
      /source .*\(from\)\n.*filter +\(steps\[0\].filter\).*\n.*\(steps\[1\].deduplication\).*\n.*target .*\(to\)/,
    ],
    [["doctor"], /ok +from /],
    [["run", "--dry-run", "--json"], /"sink": "to"/],
    [["config", "show"], /routes.a.steps\[0\].filter/],
  ])("is shown as written by %j", async (command, expected) => {
    writeRoute(FROM, ...STEPS, TO);
    expect(await folder.mqb(command)).toMatchObject({ code: 0, stdout: expect.stringMatching(expected) });
  });

  it("is tested with the written paths", async () => {
    writeRoute(FROM, "to: [{ uri: a.csv, steps: [{ filter: id > 1 }] }, b.csv]");
    folder.write("mqb.test.yaml", 'tests: [{ name: t, input: [{ payload: { id: 1 } }], output: [{ sink: "to[1]" }] }]');
    expect(await folder.mqb(["test"])).toMatchObject({ code: 0 });
  });

  it("replays the letters of a step", async () => {
    writeRoute(FROM, "steps: [{ dlq: { endpoint: dead.jsonl } }]", 'to: "${payload:absent}.jsonl"');
    await folder.mqb(["run", "--drain"]);

    writeRoute(FROM, "steps: [{ dlq: { endpoint: dead.jsonl } }]", TO);
    expect(await folder.mqb(["dlq", "replay", "a", "--all", "--to", "steps[0].dlq"])).toMatchObject({ code: 0 });
    expect(read("out.csv")).toBe("id,s\n1,draft\n1,paid\n1,paid\n");
  });
});

describe("the secrets of a short route", () => {
  const KEY = Buffer.alloc(32, "k").toString("base64");

  it("stay variables in the long form, which runs", async () => {
    writeRoute(FROM, ...STEPS, 'to: [out.csv, "null:", "file:out.bin|encryption?key=${KEY}"]');
    const { stdout } = await folder.mqb(["explain", "--expand"], { KEY });
    expect(stdout).toMatch(/input:[\s\S]*key: \$\{KEY\}/);

    folder.write("config.yml", stdout);
    expect(await folder.mqb(["run", "--drain"], { KEY })).toMatchObject({ code: 0 });
    expect(read("out.csv")).toBe("id,s\n1,paid\n");
  });

  it.each([
    `to: file:out.bin|encryption?key=${encodeURIComponent(KEY)}`,
    `to: file:out.bin|encryption?key=${KEY}&decrypt_keys.old=${KEY}`,
    `to: { uri: file:out.bin, encryption: { key: "${KEY}" } }`,
    `to: { uri: file:out.bin, encryption.key: "${KEY}", format: cvs }`,
    `to: { uri: file:out.bin, steps: [{ encryption: { key: "${KEY}" } }] }`,
    `to: { uri: file:out.bin, pasword: "${KEY}" }`,
    `to: { uri: "kafka://u:a2tra2tr@h/t", sasl_password: "${KEY}" }`,
  ])("appear in no output: %s", async (line) => {
    for (const enabled of [true, false]) {
      writeRoute(FROM, line, `enabled: ${enabled}`);
      for (const command of ["check", "explain --expand --json", "config show", "to-cli"]) {
        const { stdout, stderr } = await folder.mqb(command.split(" "));
        expect(stdout + stderr, command).not.toContain("a2tr");
      }
    }
  });
});
