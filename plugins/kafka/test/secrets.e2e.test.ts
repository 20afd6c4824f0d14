import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const OPTIONS = JSON.stringify([
  ["sasl.password", "hunter2"],
  ["sasl.jaas.config", "x hunter3"],
  ["ssl.key.pem", "hunter4"],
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
  expect(running.stdout + running.stderr).toContain("sasl.password");
  expect(running.stdout + running.stderr).not.toContain("hunter");
});
