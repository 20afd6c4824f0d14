import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { loadConfiguration } from "@mqb/config";
import { recordingLogger } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { environmentOfUris, withSecretFiles } from "../src/configuration/references.ts";
import { createHost, operations } from "../src/index.ts";
import { installation, scratchFolder, testContext } from "./support.ts";

const input = { file: { path: "in.txt", format: "raw", mode: "group_subscribe", group_id: "g" } };

function setUp(document: object, secret: string | Buffer = "first-secret\n") {
  const { path: cwd, remove } = scratchFolder();
  const write = (name: string, content: string | Buffer): void => writeFileSync(join(cwd, name), content);
  write("config.yml", JSON.stringify(document));
  write("in.txt", "");
  write("secret", secret);
  const host = createHost({ installation, cwd, environment: {}, createLogger: () => recordingLogger() });
  const controller = new AbortController();
  let running: Promise<void> | undefined;
  onTestFinished(async () => {
    controller.abort();
    await running;
    remove();
  });
  const start = async (): Promise<void> => {
    running = host.supervisor.run({ signal: controller.signal, metrics: false, watch: true });
    await expect.poll(() => host.supervisor.list()[0]?.route?.state).toBe("running");
  };
  return { host, cwd, write, start };
}

/** Starts a route that names its output file after the content of the file `secret`. */
async function startWriting(isNamed = false) {
  const output = { file: { path: "${file:secret}.out", format: "raw" } };
  const lab = setUp(
    isNamed
      ? { publishers: { named: output }, routes: { r: { input, output: { ref: "named" } } } }
      : { routes: { r: { input, output } } },
  );
  await lab.start();
  let sent = 0;
  /** Sends a message through the route, and returns the name of the file in which it arrived. */
  const destination = async () => {
    const line = `message ${++sent}\n`;
    appendFileSync(join(lab.cwd, "in.txt"), line);
    const find = () =>
      readdirSync(lab.cwd).find((name) => name.endsWith(".out") && readFileSync(join(lab.cwd, name)).includes(line));
    await expect.poll(find).toBeDefined();
    return find();
  };
  return { ...lab, destination };
}

it.each([
  ["a route", false],
  ["a named endpoint", true],
])("uses the new secret of %s when its file changes", async (_, isNamed) => {
  const { host, write, destination } = await startWriting(isNamed);
  expect(await destination()).toBe("first-secret.out");
  const before = host.supervisor.get("r").route;
  write("secret", "second-$&-secret");
  await expect.poll(() => host.supervisor.get("r").route !== before).toBe(true);
  expect(await destination()).toBe("second-$&-secret.out");
});

it("uses the secret of a named endpoint that changes again while its route stops", async () => {
  const { host, write, destination } = await startWriting(true);
  void host.supervisor.get("r").route!.done.then(() => write("secret", "third-secret"));
  write("secret", "second-secret");
  await host.supervisor.reload();
  await host.supervisor.reload();
  expect(await destination()).toBe("third-secret.out");
});

it("keeps the previous secret of a named endpoint if its route cannot start with the new one", async () => {
  const { host, cwd, write, destination } = await startWriting(true);
  mkdirSync(join(cwd, "second-secret.out"));
  write("secret", "second-secret");
  expect(await host.supervisor.reload()).toMatchObject({ failed: [{ name: "r" }] });
  expect(await destination()).toBe("first-secret.out");
});

it("keeps the previous secret while its file is empty or missing", async () => {
  const { host, cwd, write, destination } = await startWriting();
  write("secret", "\n");
  await expect(host.supervisor.reload()).rejects.toThrow(/"secret", which routes\.r\.output\.file.*: it is empty/);
  rmSync(join(cwd, "secret"));
  await expect(host.supervisor.reload()).rejects.toMatchObject({ code: "MQB_HOST_SECRET_FILE" });
  expect(await destination()).toBe("first-secret.out");
});

it("starts a stopped route with the secret that has changed meanwhile", async () => {
  const { host, write, destination } = await startWriting();
  await host.supervisor.stop("r");
  write("secret", "second-secret");
  expect(await host.supervisor.reload()).toMatchObject({ unchanged: ["r"] });
  await host.supervisor.start("r");
  expect(await destination()).toBe("second-secret.out");
});

it.each([
  [{ password: "${file:secret}" }, "hunter22"],
  [{ url: "https://u:${file:secret}@h" }, "hunter22"],
  [{ url: "https://h/${file:secret}" }, "hunter22"],
  [{ url: "${file:secret}" }, "https://u:hunter22@h"],
  [{ url: "${file:secret}" }, "https://h/hunter22?a=b"],
])("shows no secret of %j, and does not report it as plain text", async (metadata, secret) => {
  const { host } = setUp(
    { routes: { r: { input: { static: { body: "x", metadata } }, output: { file: { path: "out.jsonl" } } } } },
    secret,
  );
  expect(await host.execute(operations.check, {})).toMatchObject({ ok: true, notes: 0 });
  const source = await host.execute(operations.configSource, {});
  expect(source.document).toContain("${file:secret}");
  const outputs = [
    source,
    await host.execute(operations.configExport, {}),
    await host.execute(operations.configShow, {}),
    await host.execute(operations.toCli, {}),
    host.reportError(new Error("wrong password hunter22")),
  ];
  expect(JSON.stringify(outputs)).not.toContain("hunter22");
});

it("does not quote the start of a long secret that is an invalid value", async () => {
  const output = { file: { path: "out.txt", format: "${file:secret}" } };
  const { host } = setUp({ routes: { r: { input, output } } }, "hunter22".repeat(20));
  const report = JSON.stringify(await host.execute(operations.check, {}));
  expect(report).toContain("not a string");
  expect(report).not.toContain("hunter22");
});

it("reads no file for an escaped reference or a disabled route", async () => {
  const sending = (body: string) => ({ input: { static: { body } }, output: { file: { path: "out.txt" } } });
  const { host } = setUp({
    routes: { a: sending("$${file:none}"), b: { ...sending("${file:none}"), enabled: false } },
  });
  expect(await host.execute(operations.check, {})).toMatchObject({ ok: true });
});

it("rejects a file that is not text", async () => {
  const { host } = setUp({ routes: { r: { input: { static: "${file:secret}" } } } }, Buffer.from([0xff]));
  await expect(host.execute(operations.check, {})).rejects.toThrow("it is not UTF-8 text");
});

it.each([
  { steps: [{ filter: "a == ${file:secret}" }] },
  { steps: [{ filter: "${file:secret}" }] },
  { schedule: "${file:secret}" },
  { schedule: "0 ${file:secret} *" },
])("quotes no part of a secret in the syntax error of %j", async (options) => {
  const { host } = setUp({ routes: { r: { from: "in.txt", to: "out.txt", ...options } } }, "zebra7 qx ) walrus");
  const report = await host.execute(operations.check, {});
  expect(report.ok).toBe(false);
  expect(JSON.stringify(report.problems.map(({ message, hint }) => [message, hint]))).not.toMatch(/zebra|qx|walrus/i);
});

it("leaves only the keys of a URI with encryption to their plugin", () => {
  const to = "${file:secret}.out?encryption.key=${file:key}|encryption?key_id=${file:secret}&key=${file:key}";
  const { cwd } = setUp({});
  const configuration = loadConfiguration([{ name: "c", value: { routes: { r: { from: "in.txt", to } } } }], {});
  expect(withSecretFiles(configuration, cwd).routes[0]!.config).toMatchObject({
    to: to.replaceAll("${file:secret}", "first-secret"),
  });
});

it("resolves a secret file in the URI of a copy, unless callers are remote", async () => {
  const { host, cwd, write } = setUp({}, "a#b?c");
  write("in.jsonl", '{"id":1}\n');
  const copy = { source: "in.jsonl", target: "file:${file:secret}.jsonl" };
  await host.execute(operations.copy, copy);
  expect(readdirSync(cwd)).toContain("a#b?c.jsonl");

  const remote = testContext({ cwd, remoteCallers: true });
  expect(environmentOfUris(copy, remote)).toEqual({});
});
