import type { BatchHandler, Handler } from "@mqb/core";
import { ACCEPTED, failed, Message, MqbError, type OpenContext, type Outcome, type Publisher, replied } from "@mqb/sdk";
import type { Process, World } from "../../../../scripts/testing/simulation/index.ts";
import type { Invariants } from "./invariants.ts";
import { type Payload, payloadOf, type Scenario, type Stage, type Version } from "./scenario.ts";

/** The lookup, the handler, the target and the dead letters of one process. They fail as each message prescribes. */
export class Stages {
  private readonly process: Process;
  private readonly world: World;
  private readonly scenario: Scenario;
  private readonly versions: readonly Version[];
  private readonly invariants: Invariants;
  /** The number of sends in which the target has accepted something, and what it was at each message's latest failure. */
  private successes = 0;
  private readonly successesAtFailure = new Map<string, number>();

  constructor(
    process: Process,
    world: World,
    scenario: Scenario,
    versions: readonly Version[],
    invariants: Invariants,
  ) {
    this.process = process;
    this.world = world;
    this.scenario = scenario;
    this.versions = versions;
    this.invariants = invariants;
  }

  lookup(): Publisher {
    return publisher(async (messages, signal) => {
      await this.step("lookup", signal);
      let hasFailure = false;
      return messages.map(payloadOf).map((payload) => {
        const error = this.errorOf("lookup", payload);
        if (!error) return replied(new Message("true"));

        this.invariants.failed(this.process, payload, hasFailure);
        hasFailure ||= error.kind === "retryable";
        return failed(error);
      });
    });
  }

  handler(): Handler | BatchHandler {
    const { handler } = this.scenario;
    const batch = async (messages: readonly Message[], { signal }: { readonly signal: AbortSignal }) => {
      await this.step("handler", signal);
      const payloads = messages.map(payloadOf);
      if (handler !== "batch") this.failTogether("handler", payloads);
      return payloads.map((payload) => this.fail("handler", payload) ?? this.resultsOf(payload));
    };
    return handler === "single"
      ? async (message, context) => (await batch([message], context))[0] as Message[]
      : { batch };
  }

  /** An outage either ends the connection, or is an overload, which the route waits out. */
  target(context: OpenContext): Publisher {
    const { sink } = this.scenario;
    const isOverload = this.world.random() < 0.5;
    if (sink === "each") context.slowStep(1);

    return publisher(async (messages, signal) => {
      const payloads = messages.map(payloadOf);
      const outcomes: Outcome[] = [];
      const overloaded: Payload[] = [];
      const failedKeys = new Set<string | undefined>();

      for (const request of sink === "each" ? payloads.map((payload) => [payload]) : [payloads]) {
        try {
          await this.step("target", signal);
          const written = this.write(request, failedKeys);
          // If this fails, the route cannot know that the messages were written.
          await this.process.step("target");
          outcomes.push(...written);
        } catch (error) {
          if (!isOverload || (error as MqbError).kind !== "connection") throw error;
          const overload = failed(new MqbError("MQB_TEST", "retryable", "HTTP 503", { outage: "overloaded" }));
          outcomes.push(...request.map(() => overload));
          overloaded.push(...request);
        }
      }
      this.reportOverloads(payloads, outcomes, overloaded);
      return outcomes;
    });
  }

  letters(): Publisher {
    return publisher(async (messages, signal) => {
      await this.step("letters", signal);
      for (const letter of messages) this.invariants.deadLettered(this.process, payloadOf(letter));
      await this.process.step("letters");
      return undefined;
    });
  }

  /** @param failedKeys The keys of the messages that have failed in this send so far. */
  private write(payloads: readonly Payload[], failedKeys: Set<string | undefined>): Outcome[] {
    if (this.scenario.sink === "atomic") this.failTogether("target", payloads);

    return payloads.map((payload) => {
      const { key } = this.versions[payload.id]!;
      const error = this.fail("target", payload);
      if (error) failedKeys.add(key);
      else this.invariants.written(this.process, payload, failedKeys);
      return error ? failed(error) : ACCEPTED;
    });
  }

  private reportOverloads(
    payloads: readonly Payload[],
    outcomes: readonly Outcome[],
    overloaded: readonly Payload[],
  ): void {
    if (outcomes.includes(ACCEPTED)) this.successes += 1;
    for (const payload of overloaded)
      if (this.successes > (this.successesAtFailure.get(nameOf(payload)) ?? Infinity))
        this.invariants.overloadedBesideSuccess(payload);
    for (const [at, payload] of payloads.entries())
      if (outcomes[at] !== ACCEPTED) this.successesAtFailure.set(nameOf(payload), this.successes);
  }

  /** Throws if one of the messages fails. That is a failure of its own only if it is alone. */
  private failTogether(stage: Stage, payloads: readonly Payload[]): void {
    const error = payloads.map((payload) => this.errorOf(stage, payload)).find(Boolean);
    if (!error) return;

    if (payloads.length === 1) this.invariants.failed(this.process, payloads[0]!);
    if (stage === "target")
      for (const payload of payloads) this.successesAtFailure.set(nameOf(payload), this.successes);
    // A batch handler's error with the kind `retryable` would count against all of its messages.
    throw stage === "handler" && error.kind === "retryable" ? new Error(error.message) : error;
  }

  private fail(stage: Stage, payload: Payload): MqbError | undefined {
    const error = this.errorOf(stage, payload);
    if (error) this.invariants.failed(this.process, payload);
    return error;
  }

  private errorOf(stage: Stage, payload: Payload): MqbError | undefined {
    const failure = this.invariants.attempt(stage, payload);
    return failure && new MqbError("MQB_TEST", failure === "invalid" ? "permanent" : "retryable", `it is ${failure}`);
  }

  private resultsOf({ id }: Payload): Message[] {
    return Array.from({ length: this.versions[id]!.parts }, (_, part) => new Message(JSON.stringify({ id, part })));
  }

  /** A request that is aborted on its way has no effect. */
  private async step(service: Stage | "letters", signal: AbortSignal): Promise<void> {
    await this.process.step(service, false, signal);
    signal.throwIfAborted();
  }
}

function publisher(send: (messages: Message[], signal: AbortSignal) => Promise<Outcome[] | undefined>): Publisher {
  return { send: (batch, signal) => send([...batch], signal), close: async () => {} };
}

function nameOf({ id, part = 0 }: Payload): string {
  return `${id}.${part}`;
}
