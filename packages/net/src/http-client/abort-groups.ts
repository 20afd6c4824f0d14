import { onAbort } from "@mqb/sdk";

interface Abortable {
  abort(reason: unknown): void;
}

/**
 * Aborts operations with their signals, through one listener for each signal. Adding a listener searches all others, so one
 * for each request would cost more the more requests are in flight.
 */
export class AbortGroups {
  private readonly groups = new Map<AbortSignal, { members: Set<Abortable>; removeListener(): void }>();

  /** Aborts `member` at once if the signal already has. */
  add(signal: AbortSignal, member: Abortable): void {
    const group = this.groups.get(signal);
    if (signal.aborted) member.abort(signal.reason);
    else if (group) group.members.add(member);
    else {
      const members = new Set([member]);
      const removeListener = onAbort(signal, () => {
        for (const each of members) each.abort(signal.reason);
      });
      this.groups.set(signal, { members, removeListener });
    }
  }

  /** Call it when the operation ends, because the signal may live much longer. */
  delete(signal: AbortSignal, member: Abortable): void {
    const group = this.groups.get(signal);
    if (!group?.members.delete(member) || group.members.size > 0) return;
    group.removeListener();
    this.groups.delete(signal);
  }
}
