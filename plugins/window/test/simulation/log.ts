import type { Delivery, OpenContext, SourcePartition } from "@mqb/sdk";
import { integer, pick } from "@mqb/testkit";
import type { Reading } from "./scenario.ts";
import { batchFrom, idsOf, SimulatedSource, type Subscription } from "./source.ts";
import { type Process, START } from "./world.ts";

interface Partition {
  readonly id: string;
  readonly readings: Reading[];
  committed: number;
  stalledUntil: number;
  owner?: Member | undefined;
}

/** A member's view of a partition. It can outlast the member's ownership. */
class Assignment implements SourcePartition {
  readonly id: string;
  readonly partition: Partition;
  /** A drain does not read what arrives after the assignment. */
  readonly end: number;
  next: number;
  acked: number;
  latestTime = -1;
  private readonly start: number;

  constructor(partition: Partition, isDrain: boolean) {
    this.end = isDrain ? partition.readings.length : Infinity;
    this.id = partition.id;
    this.partition = partition;
    this.start = this.next = this.acked = partition.committed;
  }

  /** The next message to deliver. */
  get reading(): Reading | undefined {
    return this.next < this.end ? this.partition.readings[this.next] : undefined;
  }

  get settled(): SourcePartition["settled"] {
    return { from: BigInt(this.start), to: BigInt(this.acked) };
  }
}

interface Member {
  readonly process: Process;
  readonly context: OpenContext;
  /** `undefined` during a rebalance. */
  assignments?: Assignment[] | undefined;
  cancelRebalance?: () => void;
}

/** A partitioned log with one consumer group. Members notice a rebalance at different times, so two can read one partition. */
export class SimulatedLog extends SimulatedSource {
  readonly capabilities = { orderedCommit: true, positions: "replayable", tracksPositions: true } as const;
  private readonly members = new Set<Member>();
  private readonly partitions = Array.from(
    { length: this.scenario.partitions },
    (_, index): Partition => ({ id: `log/${index}`, readings: [], committed: 0, stalledUntil: 0 }),
  );

  append(reading: Reading): void {
    this.partitions[reading.partition]!.readings.push(reading);
    this.wake();
  }

  /** Like Kafka's probe, it prefers the process's own offsets to those of the group. */
  backlog(process?: Process): ReturnType<SimulatedSource["backlog"]> {
    const own = [...this.members].find((member) => member.process === process)?.assignments;
    const partitions = new Map<string, { acked: bigint; end: bigint }>();
    let messages = 0;
    for (const { id, readings, committed } of this.partitions) {
      const { acked = committed, end = Infinity } = own?.find((assignment) => assignment.id === id) ?? {};
      partitions.set(id, { acked: BigInt(acked), end: BigInt(Math.min(end, readings.length)) });
      messages += readings.length - acked;
    }
    return { messages, partitions };
  }

  /** Makes one partition unreadable, as when its leader is down. */
  override stall(ms: number): void {
    pick(this.world.random, this.partitions).stalledUntil = this.world.time + ms;
    this.world.timer(ms, () => this.wake());
  }

  /** Divides the partitions among the members that respond. */
  override rebalance(): void {
    const { random } = this.world;
    const responding = [...this.members].filter(({ process }) => process.isRunning);
    for (const partition of this.partitions) partition.owner = pick(random, responding);

    for (const member of this.members) {
      const { process, context } = member;
      const { ownership } = context.acks;
      const resume = (): void => {
        const own = this.partitions.filter(({ owner }) => owner === member);
        process.log(`is assigned [${own.map(({ id }) => id).join(" ")}]`);
        member.assignments = own.map((partition) => new Assignment(partition, context.drain !== undefined));
        ownership?.resume();
        this.wake();
      };
      member.cancelRebalance?.();
      member.cancelRebalance = process.timer(integer(random, 0, 500), () => {
        member.assignments = undefined;
        ownership?.[pick(random, ["release", "lose"] as const)]();
        member.cancelRebalance = process.timer(integer(random, 0, 1000), resume);
      });
    }
  }

  protected subscribe(process: Process, context: OpenContext): Subscription {
    const member: Member = { process, context };
    this.members.add(member);
    this.rebalance();

    return {
      take: (max) => {
        const behind = member.assignments?.filter(({ reading }) => reading);
        if (behind?.length === 0) return "end";
        const ready = behind?.filter(({ partition }) => partition.stalledUntil <= this.world.time) ?? [];
        return ready.length > 0 ? this.deliver(member, ready, max) : undefined;
      },
      close: () => {
        this.commit(member);
        member.cancelRebalance?.();
        this.members.delete(member);
        this.rebalance();
      },
    };
  }

  private deliver(member: Member, ready: readonly Assignment[], max: number): Delivery {
    const records: { readonly assignment: Assignment; readonly offset: number; readonly reading: Reading }[] = [];
    for (let attempt = 0; attempt < max; attempt++) {
      const assignment = pick(this.world.random, ready);
      const { reading } = assignment;
      if (!reading) continue;
      records.push({ assignment, offset: assignment.next++, reading });
      assignment.latestTime = Math.max(assignment.latestTime, START + reading.arrival);
    }

    const readings = records.map(({ reading }) => reading);
    const batch = batchFrom(readings);
    batch.positions = (index) => {
      const { assignment, offset, reading } = records[index]!;
      return { partition: assignment, offset: BigInt(offset), time: START + reading.arrival };
    };
    member.process.log(`reads ${idsOf(readings)}`);

    const commit: Delivery["commit"] = async (dispositions) => {
      member.process.log(`settles ${idsOf(readings)}`);
      for (const [index, { assignment, offset }] of records.entries()) {
        if (dispositions?.[index]?.type === "nack") assignment.next = Math.min(assignment.next, offset);
        else if (offset === assignment.acked) assignment.acked += 1;
      }
      member.process.timer(this.scenario.commitLagMs, () => this.commit(member));
      this.wake();
    };
    return { batch, commit };
  }

  /** The group ignores the offsets of a former owner. */
  private commit(member: Member): void {
    for (const { partition, acked } of member.assignments ?? [])
      if (partition.owner === member) partition.committed = Math.max(partition.committed, acked);
  }
}
