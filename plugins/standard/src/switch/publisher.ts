import {
  ACCEPTED,
  type Clock,
  type EndpointStatus,
  FILTERED,
  failed,
  type Logger,
  type MessageBatch,
  type Outcome,
  type Publisher,
} from "@mqb/sdk";
import { closeAll, flushAll, statusOf } from "../structural/lifecycle.ts";
import { type Part, sendParts } from "../structural/send-parts.ts";
import { NO_DESTINATION, type Routed, type Router } from "./router.ts";

export interface SwitchSetup {
  readonly router: Router;
  /** By configuration path, in router order. */
  readonly destinations: ReadonlyMap<string, Publisher>;
  readonly route: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** Whether closing marks the end of input. */
  readonly draining: boolean;
}

type Split = Exclude<Routed, { readonly all: number }>;

/** Splits each batch by destination and sends the parts concurrently, preserving order within each. */
export class SwitchPublisher implements Publisher {
  private readonly setup: SwitchSetup;
  private readonly paths: readonly string[];
  private readonly publishers: readonly Publisher[];
  private unmatched = 0;
  private nextWarningAt = 1;
  private closed = false;

  constructor(setup: SwitchSetup) {
    this.setup = setup;
    this.paths = [...setup.destinations.keys()];
    this.publishers = [...setup.destinations.values()];
  }

  async send(batch: MessageBatch, signal: AbortSignal): Promise<readonly Outcome[] | undefined> {
    const routed = this.setup.router.route(batch);
    if (!("all" in routed)) return this.sendEach(batch, routed, signal);
    if (routed.all !== NO_DESTINATION) return this.publishers[routed.all]!.send(batch, signal);
    this.drop(batch.length);
    return new Array<Outcome>(batch.length).fill(FILTERED);
  }

  flush(): Promise<void> {
    return flushAll(this.publishers);
  }

  close(): Promise<void> {
    const { router, draining, log, route } = this.setup;
    if (draining && !this.closed) {
      for (const line of router.missingFields()) log.warn(`switch: ${line}`, { route });
    }
    this.closed = true;
    return closeAll(this.publishers);
  }

  status(): EndpointStatus {
    return statusOf("switch", this.setup.destinations, { unmatched: this.unmatched });
  }

  private async sendEach(batch: MessageBatch, { perMessage, failed: unevaluated = [] }: Split, signal: AbortSignal) {
    const groups = groupByDestination(perMessage, this.publishers.length);
    const whole = groups.findIndex((positions) => positions.length === batch.length);
    if (whole >= 0) return this.publishers[whole]!.send(batch, signal);
    const used = groups.flatMap((positions, index) => (positions.length > 0 ? [{ positions, index }] : []));
    const parts = used.map(
      ({ positions, index }): Part => ({
        publisher: this.publishers[index]!,
        path: this.paths[index]!,
        batch: batch.select(positions),
      }),
    );
    const sent = used.reduce((sum, { positions }) => sum + positions.length, 0);
    this.drop(batch.length - sent - unevaluated.length);
    const results = await sendParts(parts, signal, this.setup.clock);
    if (sent === batch.length && results.every((item) => item === undefined)) return undefined;
    const outcomes = new Array<Outcome>(batch.length).fill(FILTERED);
    for (const { index, error } of unevaluated) outcomes[index] = failed(error);
    used.forEach(({ positions }, part) => {
      const result = results[part];
      for (let i = 0; i < positions.length; i++) outcomes[positions[i]!] = result ? result[i]! : ACCEPTED;
    });
    return outcomes;
  }

  /** Warns at the first dropped message and at each tenfold increase. */
  private drop(count: number): void {
    if (count === 0) return;
    this.unmatched += count;
    if (this.unmatched < this.nextWarningAt) return;
    while (this.nextWarningAt <= this.unmatched) this.nextWarningAt *= 10;
    const { log, route } = this.setup;
    log.warn(
      `the switch has dropped ${this.unmatched} message(s) that match no case and have no \`default\` to go to`,
      { route },
    );
  }
}

/** Groups message indices by destination, preserving order. `perMessage` holds the destination of each message. */
function groupByDestination(perMessage: Int32Array, count: number): Uint32Array[] {
  const lengths = new Uint32Array(count);
  for (let index = 0; index < perMessage.length; index++)
    if (perMessage[index]! >= 0) lengths[perMessage[index]!]! += 1;
  const positions = Array.from(lengths, (length) => new Uint32Array(length));
  const offsets = new Uint32Array(count);
  for (let index = 0; index < perMessage.length; index++) {
    const destination = perMessage[index]!;
    if (destination < 0) continue;
    positions[destination]![offsets[destination]!] = index;
    offsets[destination]! += 1;
  }
  return positions;
}
