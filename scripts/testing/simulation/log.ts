import type { Delivery, OpenContext, SourcePartition } from "@mqb/sdk";
import { integer, pick } from "@mqb/testkit";
import { type Entry, idsOf, SimulatedSource, type Subscription } from "./source.ts";
import { type Process, START } from "./world.ts";

interface Partition {
  readonly id: string;
  readonly entries: Entry[];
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
    this.end = isDrain ? partition.entries.length : Infinity;
    this.id = partition.id;
    this.partition = partition;
    this.start = this.next = this.acked = partition.committed;
  }

  /** The next message to deliver. */
  get entry(): Entry | undefined {
    return this.next < this.end ? this.partition.entries[this.next] : undefined;
  }

  get settled(): SourcePartition["settled"] {
    return { from: BigInt(this.start), to: BigInt(this.acked) };
  }
}

export interface Member {
  readonly process: Process;
  readonly context: OpenContext;
  /** `undefined` during a rebalance. */
  assignments?: Assignment[] | undefined;
  /** The number of its deliveries that the route has not committed. */
  unsettled: number;
  cancelRebalance?: () => void;
}

/** A partitioned log with one consumer group. Members notice a rebalance at different times, so two can read one partition. */
export class SimulatedLog extends SimulatedSource {
  readonly capabilities = { orderedCommit: true, positions: "replayable", tracksPositions: true } as const;
  protected readonly members = new Set<Member>();
  protected readonly partitions = Array.from(
    { length: this.settings.partitions },
    (_, index): Partition => ({ id: `log/${index}`, entries: [], committed: 0, stalledUntil: 0 }),
  );

  append(entry: Entry): void {
    this.partitions[entry.partition]!.entries.push(entry);
    this.wake();
  }

  /** Like Kafka's probe, it prefers the process's own offsets to those of the group. */
  backlog(process?: Process): ReturnType<SimulatedSource["backlog"]> {
    const own = [...this.members].find((member) => member.process === process)?.assignments;
    const partitions = new Map<string, { acked: bigint; end: bigint }>();
    let messages = 0;
    for (const { id, entries, committed } of this.partitions) {
      const { acked = committed, end = Infinity } = own?.find((assignment) => assignment.id === id) ?? {};
      partitions.set(id, { acked: BigInt(acked), end: BigInt(Math.min(end, entries.length)) });
      messages += entries.length - acked;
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
      member.cancelRebalance?.();
      member.cancelRebalance = process.timer(integer(random, 0, 500), () => {
        member.assignments = undefined;
        ownership?.[pick(random, ["release", "lose"] as const)]();
        member.cancelRebalance = process.timer(integer(random, 0, 1000), () => this.resume(member));
      });
    }
  }

  /** Lets a member read the partitions that it owns, from the offsets of the group. */
  protected resume(member: Member): void {
    const { process, context } = member;
    const own = this.partitions.filter(({ owner }) => owner === member);
    process.log(`is assigned [${own.map(({ id }) => id).join(" ")}]`);
    member.assignments = own.map((partition) => new Assignment(partition, context.drain !== undefined));
    context.acks.ownership?.resume();
    this.wake();
  }

  protected subscribe(process: Process, context: OpenContext): Subscription {
    const member: Member = { process, context, unsettled: 0 };
    this.members.add(member);
    this.rebalance();

    return {
      take: (max) => {
        const behind = member.assignments?.filter(({ entry }) => entry);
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
    const records: { readonly assignment: Assignment; readonly offset: number; readonly entry: Entry }[] = [];
    for (let attempt = 0; attempt < max; attempt++) {
      const assignment = pick(this.world.random, ready);
      const { entry } = assignment;
      if (!entry) continue;
      records.push({ assignment, offset: assignment.next++, entry });
      assignment.latestTime = Math.max(assignment.latestTime, START + entry.arrival);
    }

    const entries = records.map(({ entry }) => entry);
    const batch = this.batchFrom(entries);
    batch.positions = (index) => {
      const { assignment, offset, entry } = records[index]!;
      return { partition: assignment, offset: BigInt(offset), time: START + entry.arrival };
    };
    member.process.log(`reads ${idsOf(entries)}`);
    member.unsettled += 1;

    const commit: Delivery["commit"] = async (dispositions) => {
      this.settle(member.process, entries, dispositions);
      member.unsettled -= 1;
      for (const [index, { assignment, offset }] of records.entries()) {
        if (dispositions?.[index]?.type === "nack") assignment.next = Math.min(assignment.next, offset);
        else if (offset === assignment.acked) assignment.acked += 1;
      }
      member.process.timer(this.settings.commitLagMs, () => this.commit(member));
      this.wake();
    };
    return { batch, commit };
  }

  /** The group ignores the offsets of a former owner. */
  protected commit(member: Member): void {
    for (const { partition, acked } of member.assignments ?? [])
      if (partition.owner === member) partition.committed = Math.max(partition.committed, acked);
  }
}
