import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { createHost, operations } from "../src/index.ts";
import { installation, scratchFolder } from "./support.ts";

async function sourceOf(text: string, environment: NodeJS.ProcessEnv = {}) {
  const { path: cwd, remove } = scratchFolder();
  onTestFinished(remove);
  writeFileSync(join(cwd, "config.yml"), text);
  const host = createHost({ installation, cwd, environment });
  return { host, ...(await host.execute(operations.configSource, {})) };
}

const withOptions = (options: string): string => `routes:
  r:
    input:
      static:
        body: x
        metadata:
          ${options.replaceAll("\n", "\n          ")}
    output: { file: { path: out.jsonl } }
`;

describe("config_source", () => {
  it("returns a file without literal secrets unchanged, and masked variables that validate a draft", async () => {
    const text = `# Orders, from postgres://app:\${PW}@db.
routes:
  r:   # the only one
    batch_size: \${SIZE:-10}
    input:
      static:
        body: \${DATABASE_URL}
        metadata: { url: "amqp://app:\${PW}@app", password: "\${PW}", authorization: "Bearer \${API}" }
    output: { file: { path: \${DIR}/out.jsonl } }
`;
    const environment = {
      DATABASE_URL: "postgres://u:hunter2@db/x",
      PW: "app",
      API: "hunter3",
      DIR: "data",
      MORE: "1",
    };
    const { host, document, masked, variables } = await sourceOf(text, environment);
    expect([document, masked]).toEqual([text, false]);
    expect(variables).toEqual({
      SIZE: "10",
      DATABASE_URL: "postgres://u:***@db/x",
      PW: "***",
      API: "***",
      DIR: "data",
    });
    expect(await host.execute(operations.check, { document, variables })).toMatchObject({ ok: true, notes: 0 });
  });

  it.each([
    "password: hunter2",
    "password: 'hunter2' # comment",
    "password: hunter2$SUFFIX",
    "password: ${A}hunter2",
    "password: ${UNSET:-hunter2}",
    "password: |\n  first\n  hunter2\nnext: 1",
    "password: hunter2\npassword: other",
    "url: amqp://u:hunter2@host",
    "url: amqp://u:hunter2@${A}",
    "url: amqp://u:${A:-hunter2}@host",
    "url: ${A:-amqp://u:hunter2@host}",
    'url: "amqp:\\x2f/u:hunter2@host"',
    'url: "amqp:\\x2f/u:hunter2@${A}"',
    'url: "https://host/?\\\n  token=hunter2"',
    "a: &value hunter2\npassword: *value",
    "a: ${SOME_TOKEN:-hunter2}",
    "a: 1 # password: hunter2",
    "a: 1\n# url: amqp://u:hunter2@host",
    "a: 1\n# export DB_PASS=hunter2",
    "a: 1\n# private_key: |\n#   first\n#\n#   hunter2",
    "a: 1\n# basic_auth:\n# - user\n# - hunter2",
    "a: 1\n# decrypt_keys:\n  # old: hunter2",
    "password: [hunter2",
  ])("does not reveal a literal secret: %j", async (options) => {
    const text = withOptions(options);
    const { document, masked, as_written, variables, syntax_error } = await sourceOf(text, {
      A: "variable",
      SOME_TOKEN: "other",
    });
    expect(JSON.stringify([document, variables, syntax_error])).not.toContain("hunter2");
    if (as_written) expect([masked, document.split("\n").length]).toEqual([true, text.split("\n").length]);
  });

  it.each(["routes: [", "routes:\n  a: 'open", "routes:\n\ta: 1", "a: b: c", "routes: *absent"])(
    "reports a syntax error instead of an empty configuration, as config_export does: %j",
    async (text) => {
      const { host, document, syntax_error } = await sourceOf(text);
      expect([document, syntax_error]).toEqual(["", expect.stringMatching(/^config\.yml:\d+:\d+/)]);
      await expect(host.execute(operations.configExport, {})).rejects.toThrow("config.yml");
    },
  );

  it("keeps the comments after a secret block", async () => {
    const commented = (secret: string) => withOptions(`a: 1\n# token:\n#   ${secret}\n# tls:\n#   required: true`);
    expect((await sourceOf(commented("hunter2"))).document).toBe(commented("***"));
  });

  it("masks a secret that a variable overrides", async () => {
    const prefix = "MQB__ROUTES__R__INPUT__STATIC__METADATA__";
    const text = withOptions("password: hunter2\nurl: amqp://u:hunter2@host\nplain: readable");
    const { document } = await sourceOf(text, {
      [`${prefix}PASSWORD`]: "x",
      [`${prefix}URL`]: "y",
      [`${prefix}PLAIN`]: "z",
    });
    expect(document).toBe(withOptions('password: "***"\nurl: "***"\nplain: readable'));
  });
});

it("check applies the limits of a submitted configuration to its variables", async () => {
  const { host } = await sourceOf("");
  const check = (A: string) =>
    host.execute(operations.check, { document: withOptions("a: ${A}${A}"), variables: { A } });
  await expect(check("${file:/etc/passwd}")).rejects.toThrow("must not read");
  await expect(check("x".repeat(100_000))).rejects.toThrow("too large");
});
