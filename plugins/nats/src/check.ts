import { checkTls } from "@mqb/net";
import { type CheckContext, type Diagnostic, errors, type MqbError } from "@mqb/sdk";
import type { NatsConfig } from "./config.ts";
import { parseServers } from "./servers.ts";
import { isTemplate, nameProblem, subjectProblem } from "./subjects.ts";

type Field = keyof NatsConfig;

const STREAM_FIELDS = [
  "deduplicate",
  "delayed_ack",
  "stream_max_messages",
  "stream_max_bytes",
  "stream_replicas",
] as const;

export function check(config: NatsConfig, { side }: CheckContext): readonly Diagnostic[] {
  return [
    ...checkUrl(config),
    ...checkNames(config, side),
    ...checkCredentials(config),
    ...checkTls(config.tls, ["tls"], "client"),
    ...(side === "input" ? checkInput(config) : []),
    ...checkUnused(config, side),
  ];
}

function* checkUrl({ url }: NatsConfig): Iterable<Diagnostic> {
  try {
    parseServers(url);
  } catch (error) {
    const { code, message, hint } = error as MqbError;
    yield { level: "error", path: ["url"], code, message, ...(hint && { hint }) };
  }
}

function* checkNames(config: NatsConfig, side: CheckContext["side"]): Iterable<Diagnostic> {
  const checkSubject = (subject: string): string | undefined => {
    if (!isTemplate(subject)) return subjectProblem(subject, { wildcards: true });
    if (side === "input") return "only an output can use a template";
    return subjectProblem(subject.replace(/\$\{[^}]*\}/g, "x"));
  };
  for (const field of ["subject", "stream", "durable"] as const) {
    const value = config[field];
    const problem = value && (field === "subject" ? checkSubject(value) : nameProblem(value));
    if (problem) yield invalid(field, `nats.${field} ${JSON.stringify(value)} is invalid: ${problem}`);
  }
}

function* checkCredentials(config: NatsConfig): Iterable<Diagnostic> {
  const methods = ["creds_file", "nkey_seed", "token", "username"] as const;
  const [first, second] = methods.filter((field) => config[field] != null);
  if (first === "token" && second) yield noEffect(second, "token takes precedence");
  else if (second)
    yield invalid(second, `nats.${first} and nats.${second} are mutually exclusive`, "remove one of them");
  else if (config.password != null && config.username == null) yield noEffect("password", "username is not set");
}

function* checkInput(config: NatsConfig): Iterable<Diagnostic> {
  if (config.stream == null) {
    const hint = config.no_jetstream
      ? "with no_jetstream any name will do: it names the queue group that the readers share"
      : "name the JetStream stream that captures the subject";
    yield invalid("stream", "a nats input needs a stream: nats.stream is missing", hint);
  }
  const conflicts = [
    ["max_deliveries", "no_jetstream"],
    ["durable", "no_jetstream"],
    ["durable", "subscriber_mode"],
  ] as const;
  for (const [field, other] of conflicts) {
    if (config[field] != null && config[other])
      yield invalid(field, `nats.${field} cannot be combined with ${other}`, "remove one of them");
  }
}

function checkUnused(config: NatsConfig, side: CheckContext["side"]): Diagnostic[] {
  const unused = (fields: readonly Field[], reason: string): Diagnostic[] =>
    fields.filter((field) => config[field]).map((field) => noEffect(field, reason));
  const diagnostics = config.no_jetstream ? unused([...STREAM_FIELDS, "deliver_policy"], "no_jetstream is set") : [];
  if (side === "input") return diagnostics;
  if (!config.request_reply) return [...diagnostics, ...unused(["request_timeout_ms"], "request_reply is not set")];
  return config.no_jetstream ? diagnostics : unused([...STREAM_FIELDS, "stream"], "request_reply uses core NATS");
}

function invalid(field: Field, message: string, hint?: string): Diagnostic {
  return { level: "error", path: [field], code: errors.INVALID_CONFIG.code, message, ...(hint && { hint }) };
}

function noEffect(field: Field, reason: string): Diagnostic {
  return {
    level: "warning",
    path: [field],
    code: "MQB_NATS_NO_EFFECT",
    message: `nats.${field} has no effect: ${reason}`,
  };
}
