import type { Side } from "@mqb/core/plugin";
import { probeOf } from "./sdk-members.ts";
import type { ConnectorSubject, Preserves } from "./types.ts";

/** Returns the reason why a scenario does not apply, or undefined. */
type Reason = (subject: ConnectorSubject) => string | undefined;

/** Combines requirements. The first one that is not met provides the skip reason. */
export function requires(...requirements: readonly Reason[]): Reason {
  return (subject) => {
    for (const requirement of requirements) {
      const reason = requirement(subject);
      if (reason !== undefined) return reason;
    }
    return undefined;
  };
}

export const probes: Reason = (s) => (probeOf(s.definition) ? undefined : "the endpoint declares no probe");
export const input: Reason = (s) => (s.input ? undefined : "no input is tested");
export const output: Reason = (s) => (s.output ? undefined : "no output is tested");

export const acknowledges: Reason = (s) =>
  input(s) ?? (s.input!.redelivery === "durable" ? undefined : "the source does not acknowledge");
/** The source redelivers nacked messages, at least within one process. */
export const redelivers: Reason = (s) =>
  input(s) ?? (s.input!.redelivery !== "none" ? undefined : "the source does not redeliver");
export const commitsInOrder: Reason = (s) =>
  input(s) ?? (s.input!.orderedCommit ? undefined : "the source accepts commits in any order");
export const anyCommitOrder: Reason = (s) =>
  input(s) ?? (s.input!.orderedCommit ? "the source requires ordered commits" : undefined);
export const stableIds: Reason = (s) => input(s) ?? (s.input!.stableIds ? undefined : "the source has no stable ids");
export const sourceReplies: Reason = (s) =>
  input(s) ?? (s.input!.replies ? undefined : "the source does not support replies");
export const sourceWithoutReplies: Reason = (s) =>
  input(s) ?? (s.input!.replies ? "the source supports replies" : undefined);
export const sinkWithoutReplies: Reason = (s) => output(s) ?? (s.output!.replies ? "the sink replies" : undefined);
export const bounded: Reason = (s) => input(s) ?? (s.input!.bounded ? undefined : "the source is unbounded");

export const sinkAcknowledges: Reason = (s) =>
  output(s) ?? (s.output!.confirms ? undefined : "the sink does not acknowledge");
export const unordered: Reason = (s) =>
  output(s) ?? (s.output!.ordered ? "the sink requires sequential sends" : undefined);
export const idempotent: Reason = (s) => output(s) ?? (s.output!.idempotent ? undefined : "the sink is not idempotent");

export const stored: Reason = (s) => (s.fixture.ephemeral ? "the system stores nothing without a consumer" : undefined);

const noListener: Reason = (s) => input(s) ?? (s.input!.listener ? "the source is a listener" : undefined);
export const callerWaits: Reason = (s) =>
  redelivers(s) ?? (s.input!.listener ? undefined : "the source is not a listener");
/** A message that is not acknowledged is still there after a restart. */
export const keepsMessages: Reason = requires(noListener, acknowledges, stored);
export const redeliversInProcess: Reason = requires(noListener, redelivers, (s) =>
  keepsMessages(s) === undefined ? "the source keeps messages for the next run" : undefined,
);
/** Messages wait for a route, and those that it does not acknowledge are redelivered. */
export const redeliversBacklog: Reason = requires(noListener, redelivers, stored);
export const hasOrder: Reason = (s) => (s.input?.order === "none" ? "the source has no order" : input(s));
export const cannotRedeliver: Reason = (s) =>
  input(s) ?? (s.input!.redelivery === "none" ? undefined : "the source redelivers");

export const preserves =
  (feature: keyof Preserves): Reason =>
  (s) =>
    s.fixture.preserves?.[feature] === false ? `the system does not preserve ${LABELS[feature]}` : undefined;

const LABELS: Record<keyof Preserves, string> = {
  empty: "empty payloads",
  bytes: "arbitrary bytes",
  specialCharacters: "every character",
  large: "large payloads",
  metadata: "metadata",
  nonAsciiMetadata: "arbitrary metadata",
  metadataCase: "the case of metadata names",
  metadataSpaces: "spaces at the ends of metadata values",
  ids: "ids",
};

export const server: Reason = (s) => (s.fixture.server ? undefined : "the fixture has no server to proxy");
export const restart: Reason = (s) => (s.fixture.restart ? undefined : "the fixture cannot restart the server");
export const kill: Reason = (s) => (s.fixture.kill ? undefined : "the fixture cannot kill the server");
export const killableReader: Reason = (s) =>
  s.fixture.server || s.fixture.pluginUrl ? undefined : "the fixture sets neither server nor pluginUrl";
export const competingReaders: Reason = (s) =>
  s.fixture.competingReaders ? undefined : "the fixture does not set competingReaders";
export const keyed: Reason = (s) => (s.fixture.withKey ? undefined : "the fixture does not set withKey");
export const reportsBacklog: Reason = (s) =>
  s.fixture.reportsBacklog ? undefined : "the fixture does not set reportsBacklog";
export const shares =
  (side: Side): Reason =>
  (s) =>
    s.fixture.sharesConnection?.includes(side) ? undefined : `the fixture does not list ${side} in sharesConnection`;
/** Some scenarios need payloads that the suite chooses. */
export const arbitraryPayloads: Reason = (s) =>
  s.fixture.message ? "the fixture provides its own payloads" : undefined;
export const limitedCapacity: Reason = (s) =>
  output(s) ?? input(s) ?? (s.fixture.limitedCapacity ? undefined : "the fixture does not set limitedCapacity");
export const listens: Reason = (s) => (s.fixture.listenAddress ? undefined : "the fixture does not set listenAddress");
export const rejectedMessage: Reason = (s) =>
  output(s) ?? (s.fixture.rejectedMessage ? undefined : "the fixture does not set rejectedMessage");
export const invalidConfigs: Reason = (s) =>
  s.fixture.invalidConfigs?.length ? undefined : "the fixture does not set invalidConfigs";
