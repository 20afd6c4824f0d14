import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const OPTIONS = JSON.stringify([
  ["sasl.password", "hunter2"],
  ["sasl.jaas.config", "x hunter3"],
  ["ssl.key.pem", "hunter4"],
  ["ssl.key.password", "hunter5"],
  ["ssl.keystore.password", "hunter6"],
  ["sasl.oauthbearer.config", "hunter7"],
  ["sasl.oauthbearer.client.credentials.client.secret", "hunter8"],
  ["sasl.oauthbearer.assertion.private.key.pem", "hunter9"],
  ["sasl.oauthbearer.assertion.private.key.passphrase", "hunter10"],
]);

it.each([
  ["check", "--config", "config.yml"],
  ["config", "show", "--config", "config.yml"],
])("mqb %s hides secrets in rejected options", async (...args) => {
  await using dir = await TempDir.create();
  await dir.write(
    "config.yml",
    `routes:\n  r:\n    input: { memory: { topic: t } }\n    output:\n      kafka:\n        url: localhost\n        producer_options: ${OPTIONS}\n`,
  );
  const command = [`${ROOT}/apps/cli/dist/mqb.cjs`, ...args, "--plugin", `${ROOT}/plugins/kafka`];
  await using running = runProcess({ args: command, cwd: dir.path, env: { HOME: dir.path } });
  await running.ended;
  expect(running.stdout + running.stderr).toContain("sasl.jaas.config");
  expect(running.stdout + running.stderr).not.toContain("hunter");
});
