import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { createHost, operations } from "../src/index.ts";
import { installation, scratchFolder } from "./support.ts";

const SECRET = "s3cr3t/v@lue";

function hostWith(body: string, environment: NodeJS.ProcessEnv = {}) {
  const { path: cwd, remove } = scratchFolder();
  onTestFinished(remove);
  const route = { input: { static: { body } }, output: { file: { path: "out.jsonl" } } };
  writeFileSync(join(cwd, "config.yml"), JSON.stringify({ routes: { r: route } }));
  return { cwd, host: createHost({ installation, cwd, environment }) };
}

describe("a secret in a field whose name is not secret", () => {
  it.each(["BOT_TOKEN", "STRIPE_KEY", "SLACK_WEBHOOK", "DB_PASS"])("is redacted if it comes from %s", async (name) => {
    const { host } = hostWith(`http://host/bot\${${name}}/send`, { [name]: SECRET });
    const outputs = [
      await host.execute(operations.configExport, {}),
      await host.execute(operations.configShow, {}),
      await host.execute(operations.toCli, {}),
      await host.execute(operations.dryRun, {}),
      host.reportError(new Error(`${encodeURIComponent(SECRET)} ${encodeURI(SECRET)} s3cr3t%2fv%40lue`)),
    ];
    for (const output of outputs) expect(JSON.stringify(output)).not.toContain("s3cr3t");
  });

  it.each(["REGION", "PARTITION_KEY", "TOKEN_FILE"])("stays readable if it comes from %s", async (name) => {
    const { host } = hostWith(`\${${name}}`, { [name]: "readable" });
    expect((await host.execute(operations.configExport, {})).document).toContain("readable");
  });

  it("is redacted if a plugin reads it with an env or file token", async () => {
    const { host, cwd } = hostWith("${env:ANY} ${file:key.txt}", { ANY: "from-the-variable" });
    writeFileSync(join(cwd, "key.txt"), "from-the-file\n");
    await host.execute(operations.check, {});
    expect(host.reportError(new Error("from-the-variable, from-the-file")).message).toBe("***, ***");
  });

  it("is redacted in the path of a URL that a variable holds as a whole", async () => {
    const { host } = hostWith("${WEBHOOK_URL}", { WEBHOOK_URL: "https://example.com/in/abcdefgh?x=1" });
    await host.execute(operations.check, {});
    expect(host.reportError(new Error("Cannot POST /in/abcdefgh")).message).not.toContain("abcdefgh");
  });

  it.each(["${BOT_TOKEN}", "abcdefgh"])("is redacted in the URI of a copy, written as %s", async (written) => {
    const { host } = hostWith("x", { BOT_TOKEN: "abcdefgh" });
    const copying = host.execute(operations.copy, {
      source: `file:missing/${written}.jsonl`,
      target: "null:",
      drain: true,
    });
    const { message } = host.reportError(await copying.catch((error: unknown) => error));
    expect(message).toContain("missing/***");
  });

  it.each([
    "https://hooks.slack.com/services/T0000/B0000/hidden",
    "https://discord.com/api/webhooks/1234567890/hidden",
    "https://discord.com/api/v10/webhooks/1234567890/hidden",
    "https://api.telegram.org/bot123456789:hidden/sendMessage",
    `http://proxy/bot123456789%3Ahidden${"A".repeat(29)}/sendMessage`,
    "https://example.webhook.office.com/webhookb2/a@b/IncomingWebhook/hidden/c",
    "https://chat.googleapis.com/v1/spaces/A/messages?key=hidden",
    "xoxb-1234567890-hidden",
    `ghp_hidden${"a".repeat(30)}`,
  ])("is recognized by its shape: %s", async (text) => {
    const { host } = hostWith(text);
    expect(JSON.stringify(await host.execute(operations.configExport, {}))).not.toContain("hidden");
    expect(JSON.stringify(await host.execute(operations.toCli, {}))).not.toContain("hidden");
  });
});

describe("a submitted draft", () => {
  it("does not confirm a guessed secret of the server", async () => {
    const { host } = hostWith("amqp://user:${API_TOKEN}@host", { API_TOKEN: "correct-guess" });
    await host.execute(operations.check, {});
    const answerTo = async (guess: string): Promise<string> => {
      const document = `r: { input: { static: ${guess} }, output: { ${guess}: {} } }`;
      const failure = (error: unknown) => host.reportError(error);
      const answers = [
        await host.execute(operations.configShow, { document }),
        await host.execute(operations.check, { document }),
        await host.execute(operations.toCli, { document }).catch(failure),
        await host.execute(operations.explain, { document }).catch(failure),
        await host.execute(operations.check, { document, [guess]: 1 } as never).catch(failure),
      ];
      return JSON.stringify(answers).replaceAll(guess, "GUESS");
    };
    expect(await answerTo("correct-guess")).toBe(await answerTo("mistake-guess"));
  });

  it.each([5000, 20_000])("is rejected before it is checked if it has %i values", async (length) => {
    const keys = Array.from({ length }, (_, n) => `k${n}: 1`).join(", ");
    const checking = hostWith("x").host.execute(operations.check, { document: `r: { input: { file: { ${keys} } } }` });
    await expect(checking).rejects.toThrow(/too large/);
  });

  it("reports a bounded number of problems", async () => {
    const keys = Array.from({ length: 1000 }, (_, n) => `k${n}: 1`).join(", ");
    const document = `r: { input: { file: { path: a, ${keys} } } }`;
    const { ok, problems } = await hostWith("x").host.execute(operations.check, { document });
    expect(ok).toBe(false);
    expect(problems.length).toBeLessThanOrEqual(101);
  });
});

describe("the address of an OAuth2 token endpoint", () => {
  const environment = { API: "https://api.example/v1", PART: "hidden-part", OWN: "hidden-secret" };

  async function shown(token_url: string, text: string): Promise<string> {
    const { path: cwd, remove } = scratchFolder();
    onTestFinished(remove);
    const input = {
      download: { url: "${API}/products", oauth2: { token_url, client_id: "c", client_secret: "${OWN}" } },
    };
    writeFileSync(join(cwd, "config.yml"), JSON.stringify({ routes: { r: { input, output: { null: null } } } }));

    const host = createHost({ installation, cwd, environment });
    await host.execute(operations.check, {});
    return host.reportError(new Error(text)).message;
  }

  it("is no secret, and neither is the variable that it shares with the API", async () => {
    const urls = "https://api.example/v1/products https://api.example/v1/token";
    expect(await shown("${API}/token", `${urls} hidden-secret`)).toBe(`${urls} ***`);
  });

  it.each(["${API}/token?k=${PART}", "https://me:${PART}@id.example/token", "${PART}"])(
    "is secret as %s",
    async (url) => {
      expect(await shown(url, "it is hidden-part")).toBe("it is ***");
    },
  );
});
