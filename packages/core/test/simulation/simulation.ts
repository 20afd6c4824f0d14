// Runs a generated route through one fault on a fake clock, repairs the fault and drains the source.
// To repeat one seed: pnpm vitest run packages/core/test/route/simulation -t 'seed 17$'

import { expect, it, vi } from "vitest";
import {
  ACCEPTED,
  failed,
  type HandlerConfig,
  type HandlerContext,
  type Message,
  MqbError,
  type Route,
  sleep,
} from "../../src/index.ts";
import { configuredKey, type RetryPlanner } from "../../src/unstable.ts";
import type { FakeClock } from "../fakes/clock.ts";
import { never } from "../fakes/deferred.ts";
import { harness } from "../fakes/harness.ts";
import { sink } from "../fakes/plugin.ts";
import { FakePublisher, type Send } from "../fakes/publisher.ts";
import { Random } from "../fakes/random.ts";
import { Invariants, messageOf, resultsOf } from "./invariants.ts";
import { chooseScenario, type Scenario, SLOW_CALL_MS } from "./scenario.ts";
import { CAPABILITIES, SimulatedSource } from "./source.ts";

/** Long enough for a route to finish all that it can. */
const RUN_MS = 150_000;
const RUN_STEP_MS = 15_000;
const REBALANCE_MS = 5000;

const key = (message: Message) => message.metadata.get("key");

/** Takes the `retry` of a scenario as it is. The planner that reads a configuration is in a plugin, which core cannot import. */
const retryPlanner: RetryPlanner = {
  plan({ raw, input, registry }, problems) {
    const { delaysMs, hasKey } = raw["retry"] as NonNullable<Scenario["retry"]>;
    const keys = hasKey ? { key, keyOf: configuredKey(key, registry, problems) } : { key: undefined, keyOf: undefined };
    const after = delaysMs.map((ms) => `${ms}ms`);
    return { input, retry: { after, delaysMs, hasDefaultAttempts: false, store: undefined, ...keys } };
  },
  check() {},
};

/** Defines one test for each seed from `first` to `last`. */
export function simulateSeeds(first: number, last: number): void {
  const seeds = Array.from({ length: last - first + 1 }, (_, index) => first + index);

  it.each(seeds)("a generated route follows the failure table, seed %i", async (seed) => {
    const random = new Random(seed);
    // The backoff of reconnects has jitter.
    vi.spyOn(Math, "random").mockReturnValue(0.5);
    const scenario = chooseScenario(random);
    const simulation = new Simulation(scenario, random);
    const { invariants } = simulation;
    await simulation.run().catch((error: unknown) => invariants.check(false, String(error)));

    const [violation] = invariants.violations;
    if (violation)
      expect.fail([`seed ${seed}: ${violation}`, JSON.stringify(scenario), ...invariants.trace].join("\n"));
  });
}

class Simulation {
  readonly invariants: Invariants;
  private readonly scenario: Scenario;
  private readonly random: Random;
  private readonly source: SimulatedSource;
  private clock!: FakeClock;
  private isRepaired = false;
  private hadSlowCall = false;
  private hangsNextSend = false;
  private outageStart: number | undefined;
  private letterWrites = 0;
  private readonly failures = new Map<string, number>();

  constructor(scenario: Scenario, random: Random) {
    this.scenario = scenario;
    this.random = random;
    this.invariants = new Invariants(scenario, () => this.clock.time);
    this.source = new SimulatedSource(scenario, this.invariants);
  }

  async run(): Promise<void> {
    const { scenario, invariants, source } = this;
    const { outcome } = await this.runRoute(scenario.ending);
    const mayReconnect = scenario.fault === "disconnect" || scenario.lettersFail;
    if (scenario.disturbance === "none" && !mayReconnect && outcome !== "failed") invariants.checkNoRepeats();

    invariants.log("repair");
    invariants.forgetCalls();
    this.isRepaired = true;
    this.hangsNextSend = false;
    source.failsNext = undefined;

    const repaired = await this.runRoute("drain");
    invariants.check(repaired.outcome === "completed", "the repaired route has not completed");
    invariants.check(scenario.source === "lossy" || source.unacked.size === 0, "the repaired route has left messages");
    invariants.checkEnd();
  }

  /** `FakeClock.run` rejects if a drain or a stop does not end. */
  private async runRoute(ending: Scenario["ending"]) {
    const { scenario, invariants } = this;
    const { route, clock, publishers } = this.createRoute(ending === "drain");
    await route.start();
    if (!this.isRepaired) clock.timer(scenario.disturbanceAtMs, () => this.disturb());

    if (ending === "run") await this.runForLong(route);
    if (ending === "stop") await clock.advance(scenario.stopAtMs);

    if (ending !== "drain") invariants.log("stop");
    const result = await clock.run(ending === "drain" ? route.done : route.stop());
    invariants.log(result.outcome);

    const { received, ...settlements } = result.accounting;
    const settled = Object.values(settlements).reduce((sum, count) => sum + count);
    invariants.check(received === settled && settlements.inFlight === 0, "the counters do not add up");
    const mayDrop = scenario.route.on_error === "drop" || (scenario.source === "lossy" && scenario.lettersFail);
    invariants.check(mayDrop || settlements.dropped + settlements.rejected === 0, "the route has counted a drop");

    const limit = scenario.isSinkOrdered ? 1 : scenario.route.concurrency;
    invariants.check(
      publishers.every(({ mostRunning }) => mostRunning <= limit),
      "too many sends have overlapped",
    );
    return result;
  }

  /** Work that needs no timer gets only a few turns of the event loop per advance, so this takes several. */
  private async runForLong(route: Route): Promise<void> {
    const { scenario, invariants, source, clock } = this;
    let isStuck = false;

    for (let ms = 0; ms < RUN_MS; ms += RUN_STEP_MS) {
      const before = source.unacked.size;
      await clock.advance(RUN_STEP_MS);
      isStuck = scenario.source !== "lossy" && before > 0 && source.unacked.size === before;
    }
    invariants.check(!(isStuck && route.status().healthy), "a stuck route is healthy");
  }

  private createRoute(draining: boolean) {
    const { scenario, source } = this;
    const publishers: FakePublisher[] = [];
    const { route, clock } = harness({
      consumer: (context) => source.open(context),
      input: { ...CAPABILITIES[scenario.source], orderKeys: scenario.handler === "source key" ? ["key"] : undefined },
      publisher: (context) => {
        if (scenario.sink === "per request") context.slowStep(1);
        const publisher = new FakePublisher(this.write);
        publishers.push(publisher);
        return publisher;
      },
      hints: { prefetchThreshold: scenario.prefetchThreshold },
      output: {
        ordered: scenario.isSinkOrdered,
        idempotent: scenario.sink === "upsert" && { key: ["payload:id"], values: ["payload"] },
      },
      endpoints: { dead: sink(() => new FakePublisher(this.sendLetters)) },
      onSave: (payloads) => this.writeLetters(payloads),
      route: {
        ...scenario.route,
        exit_on_empty: draining,
        dead_letter: scenario.hasDeadLetter ? { dead: {} } : null,
        retry: scenario.retry,
      },
      services: { retry: retryPlanner },
      handler: this.handler(),
    });
    this.clock = clock;
    return { route, clock, publishers };
  }

  private handler(): HandlerConfig | undefined {
    const batch = async (messages: readonly Message[], { signal }: HandlerContext) => {
      const { clock } = this;
      await this.work(messages.map((message) => messageOf(message.text())));
      // A call that its route has abandoned takes no effect on the next one.
      if (clock !== this.clock) return never<never>();
      signal.throwIfAborted();

      const failedKeys = new Set<string | undefined>();
      return messages.map((message) => {
        // The route discards the results behind a failed message of their key, so a second failure there is no attempt.
        if (failedKeys.has(key(message)) && this.fails("handler", message.text())) return new Error("not attempted");

        const error = this.attempt("handler", message.text());
        if (error) failedKeys.add(key(message));
        return error ?? this.results(message);
      });
    };
    const handler = async (message: Message, context: HandlerContext) => {
      const [result] = await batch([message], context);
      if (result instanceof Error) throw result;
      return result;
    };

    return {
      none: undefined,
      plain: handler,
      "source key": handler,
      keyed: { run: handler, key },
      "keyed batch": { run: { batch }, key },
    }[this.scenario.handler];
  }

  /** Takes the time of one call of the handler. */
  private async work(numbers: readonly number[]): Promise<void> {
    const { scenario, invariants, clock } = this;
    const slow = this.hadSlowCall || this.isRepaired ? undefined : numbers.find((one) => one === scenario.slowMessage);
    const end = invariants.called(numbers);

    if (slow === undefined) await this.latency();
    else {
      this.hadSlowCall = true;
      await sleep(clock, SLOW_CALL_MS);
      if (scenario.onlyKeyWaits) invariants.checkOthersHandled(slow);
    }
    end();
  }

  private results(message: Message): Message[] {
    return resultsOf(messageOf(message.text()), this.scenario).map((payload) => message.with({ payload }));
  }

  private readonly write: Send = async (batch, _, signal) => {
    if (this.hangsNextSend) {
      this.hangsNextSend = false;
      return never();
    }
    await this.latency(signal);
    signal.throwIfAborted();

    const payloads = Array.from(batch, (message) => message.text());
    const outage = this.outage(payloads);
    if (outage) throw outage;

    const culprit = this.scenario.failsWholly ? payloads.find((payload) => this.fails("sink", payload)) : undefined;
    if (culprit !== undefined) throw this.fail(culprit, payloads);

    return payloads.map((payload) => {
      const error = this.attempt("sink", payload);
      return error ? failed(error) : ACCEPTED;
    });
  };

  private readonly sendLetters: Send = async (batch, _, signal) => {
    await this.writeLetters(
      Array.from(batch, (message) => message.text()),
      signal,
    );
    return undefined;
  };

  private async writeLetters(payloads: readonly string[], signal?: AbortSignal): Promise<void> {
    await this.latency(signal, 100);
    signal?.throwIfAborted();
    if (this.scenario.lettersFail && !this.isRepaired && this.letterWrites++ < 2) {
      this.invariants.log("the dead letters fail");
      throw new Error("the disk is full");
    }
    for (const payload of payloads) this.invariants.deadLettered(payload);
  }

  /** Returns the error if the step fails for this payload. */
  private attempt(step: "handler" | "sink", payload: string): Error | undefined {
    if (this.fails(step, payload)) return this.fail(payload, [payload]);
    this.invariants.succeeded(step, payload);
    return undefined;
  }

  /** Of the results of a victim, only the middle one fails. */
  private fails(step: "handler" | "sink", payload: string): boolean {
    const { fault, faultyStep, victims, resultsPerMessage } = this.scenario;
    const isMiddle = !payload.includes(".") || payload.endsWith(`.${resultsPerMessage >> 1}`);
    if (this.isRepaired || step !== faultyStep || !victims.includes(messageOf(payload)) || !isMiddle) return false;

    if (fault === "failing twice") return (this.failures.get(payload) ?? 0) < 2;
    return fault === "invalid" || fault === "always failing";
  }

  /** @param group The payloads that get the error. */
  private fail(culprit: string, group: readonly string[]): Error {
    const isInvalid = this.scenario.fault === "invalid";
    this.failures.set(culprit, (this.failures.get(culprit) ?? 0) + 1);

    if (group.length > 1) this.invariants.log(`${group.join(" ")} fail together`);
    else if (isInvalid) this.invariants.rejected(culprit);
    else this.invariants.failedAlone(culprit);
    return isInvalid ? new MqbError("MQB_TEST", "permanent", "HTTP 400") : new Error("HTTP 500");
  }

  private outage(payloads: readonly string[]): Error | undefined {
    const { fault, victims, outageMs } = this.scenario;
    if (this.isRepaired || (fault !== "overload" && fault !== "disconnect")) return undefined;

    if (payloads.some((payload) => victims.includes(messageOf(payload)))) this.outageStart ??= this.clock.time;
    if (this.outageStart === undefined || this.clock.time >= this.outageStart + outageMs) return undefined;

    this.invariants.log(`${fault} at ${payloads.join(" ")}`);
    if (fault === "disconnect") return new MqbError("MQB_TEST", "connection", "the connection is lost");
    return new MqbError("MQB_TEST", "retryable", "HTTP 503", { outage: "overloaded" });
  }

  private disturb(): void {
    const { source, invariants, clock } = this;
    const { disturbance } = this.scenario;
    if (disturbance === "none") return;

    invariants.log(disturbance);
    if (disturbance === "failing commit") source.failsNext = "commit";
    else if (disturbance === "failing receive") source.failsNext = "receive";
    else if (disturbance === "hanging send") this.hangsNextSend = true;
    else {
      source.revoke(disturbance === "rebalance" ? "release" : "lose");
      clock.timer(REBALANCE_MS, () => {
        if (!source.isRevoked) return;
        const isCommitted = source.uncommittedDeliveries === 0;
        invariants.check(isCommitted || this.hadSlowCall, "a rebalance has left deliveries uncommitted");
        source.resume();
      });
    }
  }

  private async latency(signal?: AbortSignal, maxMs: number = this.scenario.maxLatencyMs): Promise<void> {
    const ms = this.random.int(0, Math.min(maxMs, this.scenario.maxLatencyMs));
    if (ms > 0) await sleep(this.clock, ms, signal);
  }
}
