import { integer, pick } from "@mqb/testkit";
import { type Member, SimulatedLog } from "../../../../scripts/testing/simulation/index.ts";

/** The group evicts a member that has died. */
const SESSION_TIMEOUT_MS = 4000;
/** A member that has not settled its deliveries by then loses them. */
const HANDOVER_MS = 5000;
/** A member checks this often whether the route has settled its deliveries. */
const CHECK_MS = 100;

/**
 * A log whose group hands partitions over as Kafka's does, which the order of a key requires.
 * - Nobody gets a partition until each member has finished its deliveries, or was told that it has lost them.
 * - A member joins again only after the route has committed all of its deliveries.
 */
export class ExclusiveLog extends SimulatedLog {
  /** The members that may still write. The others wait for them. */
  private readonly owners = new Set<Member>();
  private readonly leaving = new WeakSet<Member>();

  override rebalance(): void {
    for (const member of this.owners) {
      if (!this.members.has(member)) this.owners.delete(member);
      else if (!this.leaving.has(member)) this.askToLeave(member);
    }
    this.assignIfFree();
  }

  /** Takes the partitions from a member at once, without its offsets. */
  expel(process: Member["process"]): void {
    const member = this.owners.values().find((owner) => owner.process === process);
    if (member) this.lose(member);
    this.rebalance();
  }

  /** Removes the member of a process that has died, once its session has expired. */
  evictLater(process: Member["process"]): void {
    this.world.timer(SESSION_TIMEOUT_MS, () => {
      for (const member of this.members) if (member.process === process) this.members.delete(member);
      this.rebalance();
    });
  }

  private askToLeave(member: Member): void {
    const { process, context } = member;
    this.leaving.add(member);
    member.cancelRebalance = process.timer(integer(this.world.random, 0, 300), () => {
      const { assignments } = member;
      const deadline = this.world.time + HANDOVER_MS;
      process.log("releases its partitions");
      this.world.reached.add("rebalance");
      member.assignments = undefined;
      context.acks.ownership?.release();

      this.when(
        member,
        () => member.unsettled === 0 || this.world.time >= deadline,
        () => {
          if (member.unsettled > 0) this.lose(member);
          else this.commit({ ...member, assignments });
          this.owners.delete(member);
          this.assignIfFree();
        },
      );
    });
  }

  private lose(member: Member): void {
    member.process.log("loses its partitions");
    member.cancelRebalance?.();
    member.assignments = undefined;
    this.owners.delete(member);
    member.context.acks.ownership?.lose();
  }

  /** Divides the partitions among the members that have joined again. A later one causes another rebalance. */
  private assignIfFree(): void {
    if (this.owners.size > 0) return;

    const alive = [...this.members].filter(({ process }) => !process.isDead);
    const joined = alive.filter(({ unsettled }) => unsettled === 0);
    for (const partition of this.partitions) partition.owner = pick(this.world.random, joined);

    for (const member of alive) {
      member.cancelRebalance?.();
      this.leaving.delete(member);
      if (joined.includes(member)) {
        this.owners.add(member);
        this.resume(member);
      } else {
        this.when(
          member,
          () => member.unsettled === 0,
          () => this.rebalance(),
        );
      }
    }
  }

  private when(member: Member, holds: () => boolean, run: () => void): void {
    if (holds()) run();
    else member.cancelRebalance = member.process.timer(CHECK_MS, () => this.when(member, holds, run));
  }
}
