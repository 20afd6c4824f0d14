import { checkTls } from "@mqb/net";
import { type CheckContext, type Diagnostic, Diagnostics, hasTokens } from "@mqb/sdk";
import type { NatsConfig } from "./config.ts";
import { DEDUP_HEADER } from "./convert.ts";
import { parseServers } from "./servers.ts";
import { covers, hasWildcard, nameProblem, overlap, patternOf, subjectProblem } from "./subjects.ts";

type Field = keyof NatsConfig;

const STREAM_FIELDS = [
  "deduplicate",
  "msg_id",
  "delayed_ack",
  "strict_stream",
  "stream_subject",
  "stream_max_messages",
  "stream_max_bytes",
  "stream_replicas",
  "domain",
] as const;

export function check(config: NatsConfig, { side }: CheckContext): readonly Diagnostic[] {
  const report = new Diagnostics();
  report.attempt(["url"], () => parseServers(config.url));
  checkNames(config, side, report);
  checkCredentials(config, report);
  report.all.push(...checkTls(config.tls, ["tls"], "client"));
  if (side === "input") checkInput(config, report);
  if (config.strip_prefix != null && (hasWildcard(config.strip_prefix) || !hasWildcard(config.subject ?? "")))
    report.error(
      "strip_prefix",
      "strip_prefix takes literal tokens, and needs a subject with a wildcard",
      "to publish old.orders.new as orders.new, write nats://host/orders.>?strip_prefix=old",
    );
  const id = config.msg_id ?? config.headers?.[DEDUP_HEADER];
  if (id != null && !hasTokens(id))
    report.error(
      "msg_id",
      "a constant id discards every message but the first",
      "use a template such as ${payload:id}",
    );
  checkUnused(config, side, report);
  return report.all;
}

function checkNames(config: NatsConfig, side: CheckContext["side"], report: Diagnostics): void {
  const checkSubject = (subject: string): string | undefined => {
    if (!hasTokens(subject)) return subjectProblem(subject, { wildcards: true });
    if (side === "input") return "only a target can use a template";
    return subjectProblem(subject.replace(/\$\{[^}]*\}/g, "x"));
  };
  for (const field of ["subject", "stream", "durable", "domain"] as const) {
    const value = config[field];
    const problem = value && (field === "subject" ? checkSubject(value) : nameProblem(value));
    if (problem) report.error(field, `nats.${field} ${JSON.stringify(value)} is invalid: ${problem}`);
  }
  const { inbox_prefix: prefix, stream_subject: captured, subject } = config;
  const prefixProblem = prefix && subjectProblem(prefix);
  if (prefixProblem)
    report.error(
      "inbox_prefix",
      `nats.inbox_prefix ${JSON.stringify(prefix)} is invalid: ${prefixProblem}`,
      "for the permission _INBOX_app.>, write _INBOX_app",
    );
  if (captured == null || subject == null) return;
  const isIncluded = (hasTokens(subject) ? overlap : covers)(captured, patternOf(subject));
  const problem = subjectProblem(captured, { wildcards: true }) ?? (isIncluded ? undefined : `it omits ${subject}`);
  if (problem) report.error("stream_subject", `nats.stream_subject ${JSON.stringify(captured)} is invalid: ${problem}`);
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
  if (config.stream == null && !config.subscriber_mode && config.durable == null) {
    const hint = config.no_jetstream
      ? "with no_jetstream any name will do: it names the queue group that the readers share"
      : "name the JetStream stream that captures the subject";
    report.error("stream", "a nats input needs a stream: nats.stream is missing", hint);
  }
  if (config.peek && config.no_jetstream && !config.subscriber_mode)
    report.error("peek", "a member of a queue group takes messages from the others", "set subscriber_mode: true");
  const conflicts = [
    ["max_deliveries", "no_jetstream"],
    ["durable", "no_jetstream"],
    ["durable", "subscriber_mode"],
    ["start_from", "no_jetstream"],
    ["until", "no_jetstream"],
    ["start_from", "deliver_policy"],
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
