import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, afterEach, describe, expect, it, vi } from "vitest";
import { scratchFolder } from "../support/cli.ts";
import { runMain } from "../support/main.ts";
import { leaks, SECRETS } from "./documents.ts";
import { FAILURE_POINTS, type FailurePoint } from "./wrapped-plugins.ts";

const WRAPPED = fileURLToPath(new URL("wrapped-plugins.ts", import.meta.url));
const scratch = scratchFolder();
afterAll(() => scratch.remove());
afterEach(() => vi.unstubAllEnvs());

type Side = "input" | "output";

/** All secrets of these endpoints: passwords, tokens, keys, and credentials in URLs and SASL. */
const CONFIGS: Readonly<Record<string, (secret: string, side: Side) => object>> = {
  kafka: (secret, side) => ({
    url: "k1:9092,k2:9092",
    topic: "t",
    username: "user",
    password: secret,
    tls: { required: true, ca_file: "ca.pem", cert_file: "c.pem", key_file: "k.pem", cert_password: secret },
    ...(side === "input" ? { group_id: "g" } : {}),
    [side === "input" ? "consumer_options" : "producer_options"]: [["sasl.mechanism", "SCRAM-SHA-512"]],
  }),
  nats: (secret, side) => ({
    url: `nats://user:${encodeURIComponent(secret)}@n1:4222`,
    subject: "s",
    username: "user",
    password: secret,
    token: secret,
    tls: { required: true, cert_file: "c.pem", key_file: "k.pem", cert_password: secret },
    ...(side === "input" ? { stream: "st" } : {}),
  }),
  http: (secret, side) => ({
    url: side === "input" ? "127.0.0.1:0" : `http://user:${encodeURIComponent(secret)}@127.0.0.1:9/x`,
    path: "/x",
    basic_auth: ["user", secret],
    webhook_signature: { scheme: "github", secret: [secret, `${secret}2`] },
    custom_headers: { "x-api-key": printable(secret), "x-auth-token": `Bearer ${printable(secret)}` },
    ...(side === "input"
      ? { tls: { required: true, cert_file: "c.pem", key_file: "k.pem", cert_password: secret } }
      : {}),
  }),
};

/** A different three on each iteration. */
function secretsFor(iteration: number): readonly string[] {
  return [0, 1, 2].map((n) => SECRETS[(3 * iteration + n) % SECRETS.length]!);
}

/** Restricted to the characters that a header allows. */
function printable(secret: string): string {
  return secret.replace(/[^\x20-\x7e]/g, "");
}

const ENDS = Object.keys(CONFIGS).flatMap((name) =>
  (["input", "output"] as const).map((side) => [name, side] as const),
);
const FAILS_ON: Readonly<Record<Side, readonly FailurePoint[]>> = {
  input: ["open", "receive", "commit", "status", "close"],
  output: ["open", "send", "flush", "status", "close"],
};
const COMMANDS = [
  ["check"],
  ["check", "--json"],
  ["explain"],
  ["explain", "--json"],
  ["config", "show", "--origin"],
  ["config", "show", "--json"],
  ["to-cli"],
  ["doctor", "--timeout", "1"],
  ["doctor", "--timeout", "1", "--json"],
] as const;

/** Writes a configuration with all secrets set, and returns the output of a command. */
function folderWith(name: string, side: Side, secret: string): string {
  const cwd = join(scratch.path, `${name}-${side}-${SECRETS.indexOf(secret)}`);
  mkdirSync(cwd, { recursive: true });
  const end = { [`wrapped_${name}`]: CONFIGS[name]!(secret, side) };
  const route = side === "input" ? { input: end, output: null } : { input: { static: { body: "x" } }, output: end };
  writeFileSync(join(cwd, "config.json"), JSON.stringify({ routes: { r: { reconnect_interval_ms: 1, ...route } } }));
  return cwd;
}

async function outputOf(argv: readonly string[], cwd: string): Promise<string> {
  const env = { RUST_LOG: "trace", MQB_STATUS_SHOW_ERRORS: "1", MQ_BRIDGE_DRAIN_IDLE_TIMEOUT_MS: "1" };
  const { stdout, stderr } = await runMain([...argv, "-c", "config.json", "--plugin", WRAPPED], { cwd, env });
  return stdout + stderr;
}

describe.each(ENDS)("the endpoint %s as %s that quotes its secrets", (name, side) => {
  it.each(FAILS_ON[side].map((point, iteration) => [point, iteration] as const))(
    "when it fails: %s",
    async (point, iteration) => {
      vi.stubEnv("WRAPPED_FAILS", point);
      for (const secret of secretsFor(iteration)) {
        const text = await outputOf(["run", "--drain", "--no-metrics"], folderWith(name, side, secret));
        // The injected failure was reached and reported.
        if (point !== "status") expect(text).toContain(`a failing ${point}`);
        expect(leaks(text), JSON.stringify(secret)).toEqual([]);
      }
    },
  );

  it.each(COMMANDS.map((command, iteration) => [command.join(" "), command, iteration] as const))(
    "in `%s`",
    async (_, command, iteration) => {
      vi.stubEnv("WRAPPED_FAILS", "probe");
      for (const secret of secretsFor(iteration)) {
        const text = await outputOf(command, folderWith(name, side, secret));
        expect(text).not.toContain("MQB_CORE_NOT_A_PLUGIN");
        if (command[0] === "doctor") expect(text).toContain("a failing probe");
        expect(leaks(text), JSON.stringify(secret)).toEqual([]);
      }
    },
  );
});

it("covers every failure point", () => {
  expect(new Set([...FAILS_ON.input, ...FAILS_ON.output, "probe"])).toEqual(new Set(FAILURE_POINTS));
});
