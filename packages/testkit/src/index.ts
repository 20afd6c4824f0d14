/** Conformance suites for connectors, middlewares and state stores, and fakes for unit tests. */

export { type TestCertificates, testCertificates } from "./certificates.ts";
export { testConnector } from "./connector/index.ts";
export type {
  ConnectorFixture,
  ConnectorUnderTest,
  EnvironmentFault,
  InvalidConfig,
  Preserves,
  SideConfigs,
  TestTarget,
} from "./connector/types.ts";
export { FakeClock } from "./fakes/clock.ts";
export { CollectingPublisher, type FailureRule } from "./fakes/collecting-publisher.ts";
export { disposeSession, type FakeContext, type FakeContextOverrides, fakeContext } from "./fakes/context.ts";
export { dropping } from "./fakes/dropping.ts";
export { type LogEntry, type LogLevel, type RecordingLogger, recordingLogger } from "./fakes/logger.ts";
export {
  emptyAtEnd,
  lineBatch,
  type MessagesOptions,
  messageBatch,
  messages,
  slabOf,
  texts,
} from "./fakes/messages.ts";
export { ANY_CONFIG, type FakeEndpoint, fakePlugin } from "./fakes/plugin.ts";
export { FakeScope } from "./fakes/scope.ts";
export { ScriptedConsumer, type ScriptedDelivery } from "./fakes/scripted-consumer.ts";
export { FakeStateStore } from "./fakes/state-store.ts";
export { type Address, FaultProxy, type FaultProxyOptions } from "./fault-proxy.ts";
export { freePort } from "./free-port.ts";
export { type HttpStub, httpStub, type StubRequest, type StubResponse } from "./http-stub.ts";
export { type LocalFilesUnderTest, testLocalFiles } from "./local-files.ts";
export { testManifest } from "./manifest.ts";
export { testMiddleware } from "./middleware/index.ts";
export type { MiddlewareUnderTest } from "./middleware/types.ts";
export { type InterruptOptions, runInterrupted } from "./process/run-interrupted.ts";
export { type ProcessEnd, type ProcessOptions, RunningProcess, runProcess } from "./process/run-process.ts";
export { TempDir } from "./process/temp-dir.ts";
export { integer, pick, type Random, randomFrom } from "./random.ts";
export { drainReadOnly } from "./read-only.ts";
export { testStateStore } from "./store/index.ts";
export type { StateStoreUnderTest, StoreTarget } from "./store/types.ts";
export type { Runner } from "./suite.ts";
export { eventually, isPending, turns, within } from "./wait.ts";
