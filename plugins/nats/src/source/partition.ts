import {
  type Clock,
  errors,
  type OffsetRange,
  type OpenContext,
  type SourcePartition,
  type SourcePosition,
} from "@mqb/sdk";
import type { ConsumerInfo } from "nats";
import type { DeliveryInfo } from "../convert.ts";
import { DENIED, type Streams, unlessDenied } from "../streams.ts";
import { filtersOf } from "./consumers.ts";

/** A sink lists the messages above the ack floor one by one, so the floor must not lag far. */
const REFRESH_INTERVAL_MS = 250;
const NANOS_PER_MS = 1_000_000n;

/** A durable consumer, for the sinks that store positions. All of its readers share it. */
export class ConsumerPartition implements SourcePartition {
  readonly id: string;
  readonly isShared = true;
  latestTime: number | undefined;
  settled: OffsetRange;
  private readonly readInfo: () => Promise<ConsumerInfo>;
  private readonly clock: Clock;
  private refreshedAt = Number.NEGATIVE_INFINITY;

  private constructor(id: string, first: bigint, readInfo: () => Promise<ConsumerInfo>, clock: Clock) {
    this.id = id;
    this.settled = { from: first, to: first };
    this.readInfo = readInfo;
    this.clock = clock;
  }

  static async open(
    streams: Streams,
    { stream_name: stream, name, config, ack_floor: floor, delivered }: ConsumerInfo,
    { clock, log, target, acks }: Pick<OpenContext, "clock" | "log" | "acks"> & { readonly target: string },
  ): Promise<ConsumerPartition | undefined> {
    if (!acks.positionLink) return undefined;
    // The ack floor would pass a message that has had its last delivery and is retried from memory.
    if ((config.max_deliver ?? -1) > 0) {
      if (!acks.positionLink.isRequired) return undefined;
      const reason = `exactly_once needs unlimited deliveries, but the consumer ${name} has max_deliver ${config.max_deliver}`;
      throw errors.INVALID_CONFIG(
        { target, reason },
        { hint: "set it to -1, and use the route's max_attempts and dead_letter instead" },
      );
    }

    const { manager } = streams;
    const info = await unlessDenied(manager.streams.info(stream));
    if (info === DENIED) {
      const need = `needs permission for ${streams.infoSubject(stream)} to recognize a recreated stream`;
      if (acks.positionLink.isRequired) throw errors.PERMISSION_DENIED({ target, reason: `exactly_once ${need}` });
      log.warn(`the target may store a message twice after a crash, because storing positions ${need}`);
      return undefined;
    }

    const { created } = info;
    const id = `nats:${stream}@${created}/${name}/${filtersOf(config)?.join() ?? ">"}`;
    const before = delivered.consumer_seq === 0 ? delivered.stream_seq : floor.stream_seq;
    return new ConsumerPartition(id, BigInt(before + 1), () => manager.consumers.info(stream, name), clock);
  }

  positionOf({ sequence, storedAt }: DeliveryInfo): SourcePosition {
    const time = Number(storedAt / NANOS_PER_MS);
    this.latestTime = Math.max(time, this.latestTime ?? time);
    return { partition: this, offset: BigInt(sequence), time };
  }

  /** Reads the server's ack floor in the background. After a failure, the next ack tries again. */
  onAck(): void {
    const now = this.clock.monotonic();
    if (now - this.refreshedAt < REFRESH_INTERVAL_MS) return;
    this.refreshedAt = now;
    this.readInfo().then(
      ({ ack_floor: floor }) => {
        const to = BigInt(floor.stream_seq + 1);
        if (to > this.settled.to) this.settled = { ...this.settled, to };
      },
      () => {},
    );
  }
}
