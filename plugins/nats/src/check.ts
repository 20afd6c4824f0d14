import { checkTls } from "@mqb/net";
import { type CheckContext, type Diagnostic, Diagnostics, hasTokens } from "@mqb/sdk";
import type { NatsConfig } from "./config.ts";
import { parseServers } from "./servers.ts";
import { nameProblem, subjectProblem } from "./subjects.ts";

type Field = keyof NatsConfig;

const STREAM_FIELDS = [
  "deduplicate",
  "delayed_ack",
  "stream_max_messages",
  "stream_max_bytes",
  "stream_replicas",
] as const;

export function check(config: NatsConfig, { side }: CheckContext): readonly Diagnostic[] {
  const report = new Diagnostics();
  report.attempt(["url"], () => parseServers(config.url));
  checkNames(config, side, report);
  checkCredentials(config, report);
  report.all.push(...checkTls(config.tls, ["tls"], "client"));
  if (side === "input") checkInput(config, report);
  checkUnused(config, side, report);
  return report.all;
}

function checkNames(config: NatsConfig, side: CheckContext["side"], report: Diagnostics): void {
  const checkSubject = (subject: string): string | undefined => {
    if (!hasTokens(subject)) return subjectProblem(subject, { wildcards: true });
    if (side === "input") return "only an output can use a template";
    return subjectProblem(subject.replace(/\$\{[^}]*\}/g, "x"));
  };
  for (const field of ["subject", "stream", "durable"] as const) {
    const value = config[field];
    const problem = value && (field === "subject" ? checkSubject(value) : nameProblem(value));
    if (problem) report.error(field, `nats.${field} ${JSON.stringify(value)} is invalid: ${problem}`);
  }
}

function checkCredentials(config: NatsConfig, report: Diagnostics): void {
  const methods = ["creds_file", "nkey_seed", "token", "username"] as const;
  const [first, second] = methods.filter((field) => config[field] != null);
  if (first === "token" && second) noEffect(report, second, "token takes precedence");
  else if (second)
    report.error(second, `nats.${first} and nats.${second} are mutually exclusive`, "remove one of them");
  else if (config.password != null && config.username == null) noEffect(report, "password", "username is not set");
}

function checkInput(config: NatsConfig, report: Diagnostics): void {
  if (config.stream == null) {
    const hint = config.no_jetstream
      ? "with no_jetstream any name will do: it names the queue group that the readers share"
      : "name the JetStream stream that captures the subject";
    report.error("stream", "a nats input needs a stream: nats.stream is missing", hint);
  }
  const conflicts = [
    ["max_deliveries", "no_jetstream"],
    ["durable", "no_jetstream"],
    ["durable", "subscriber_mode"],
  ] as const;
  for (const [field, other] of conflicts) {
    if (config[field] != null && config[other])
      report.error(field, `nats.${field} cannot be combined with ${other}`, "remove one of them");
  }
}

function checkUnused(config: NatsConfig, side: CheckContext["side"], report: Diagnostics): void {
  const unused = (fields: readonly Field[], reason: string): void => {
    for (const field of fields) if (config[field]) noEffect(report, field, reason);
  };
  if (config.no_jetstream) unused([...STREAM_FIELDS, "deliver_policy"], "no_jetstream is set");
  if (side === "input") return;
  if (!config.request_reply) unused(["request_timeout_ms"], "request_reply is not set");
  else if (!config.no_jetstream) unused([...STREAM_FIELDS, "stream"], "request_reply uses core NATS");
}

function noEffect(report: Diagnostics, field: Field, reason: string): void {
  report.noEffect(field, `nats.${field} has no effect: ${reason}`);
}
