import { randomUUID } from "node:crypto";
import {
  type Clock,
  type OpenContext,
  onAbort,
  orAborted,
  type StateStore,
  stateStorage,
  StoredFormat,
} from "@mqb/sdk";
import { checkpointErrors, Lease, type LeasedRecord, type LeaseHolder, type RunSummary } from "@mqb/sdk/unstable";

const FORMAT = new StoredFormat(1);

/** A time that is further ahead was written by a replica with a wrong clock, and would suppress every run until then. */
const MAX_CLOCK_SKEW_MS = 3_600_000;
const LEASE_CHECK_MS = 500;

/** What the replicas of a scheduled route share. Its methods throw the errors of the store. */
export interface RunRecord {
  /** The latest run of any replica. */
  last(): Promise<RunSummary | undefined>;
  /**
   * Waits until no other replica runs the route.
   * @returns The exclusive right to run, or the latest run if that has covered `request.due`.
   */
  claim(request: ClaimRequest): Promise<RunClaim | RunSummary>;
}

interface ClaimRequest {
  /** The scheduled time, or `undefined` for a run on demand. */
  readonly due: number | undefined;
  /** Cancels the wait. */
  readonly signal: AbortSignal;
  /** Called when the wait for another replica begins. */
  onStandby(): void;
  /** Called at most once, if another replica may have taken the claim over. The run must stop. */
  onLost(error: Error): void;
}

export interface RunClaim {
  /**
   * Stores the result of the run and gives up the claim.
   * @param through The latest scheduled time that needs no further run, if there is one.
   */
  finish(run: RunSummary, through: number | undefined): Promise<void>;
}

/** The stored JSON. */
interface Runs {
  /** Scheduled times up to this one need no run. Replicas compare these times, not their clocks. */
  readonly through?: number | undefined;
  readonly last?: RunSummary;
  /** Present during a run. */
  readonly lease?: LeaseHolder | undefined;
}

/**
 * Keeps the runs of a route in one record, which only the holder of its lease changes. `through` advances when a run ends,
 * so a waiting replica repeats the run of one that was killed, and a late replica does not repeat one that has ended.
 */
export function runRecord(
  store: StateStore,
  { route, clock, log }: Pick<OpenContext, "route" | "clock" | "log">,
): RunRecord {
  const key = `schedule:${route}`;
  const storage = stateStorage(store);
  const record: LeasedRecord = {
    key,
    read: () => storage.read(key),
    compareAndSet: (expected, value) => storage.compareAndSet(key, expected, value),
    holderOf: (text) => decode(text, key).lease,
    withHolder: (text, lease) => FORMAT.stringify({ ...decode(text, key), lease }),
  };

  async function read(): Promise<Runs> {
    const runs = decode(await record.read(), key);
    if (runs.through === undefined || runs.through <= clock.now() + MAX_CLOCK_SKEW_MS) return runs;
    log.warn(`ignored a run at ${new Date(runs.through).toISOString()}; check the clocks of the replicas`);
    return { ...runs, through: undefined };
  }

  return {
    last: async () => (await read()).last,
    async claim({ due, signal, onStandby, onLost }) {
      const coveringRun = ({ through, last }: Runs): RunSummary | undefined =>
        due !== undefined && through !== undefined && through >= due ? last : undefined;
      const earlier = coveringRun(await orAborted(read(), signal));
      if (earlier) return earlier;
      const lost = new AbortController();
      const acquiring = Lease.acquire(record, {
        // A lease passes at once to the same route of the same process, but another bridge in it is another replica.
        route: `${route} ${randomUUID()}`,
        clock,
        signal,
        acks: {
          standby() {
            onStandby();
            return () => {};
          },
        },
        onLost: (error) => lost.abort(error),
      });
      const release = (): Promise<void> => acquiring.then((lease) => lease.release()).catch(() => {});
      const runs = await orAborted(acquiring.then(read), signal).catch((error: unknown) => {
        void release();
        throw error;
      });
      const covering = coveringRun(runs);
      if (covering) return await release().then(() => covering);
      onAbort(lost.signal, () => onLost(lost.signal.reason as Error));
      return holdClaim(await acquiring, runs, clock, () => lost.abort(checkpointErrors.LEASE_LOST({ id: key })));
    },
  };
}

/** Calls `onExpired` if the lease could not be renewed in time, because another replica may then start the same run. */
function holdClaim(lease: Lease, runs: Runs, clock: Clock, onExpired: () => void): RunClaim {
  let cancel = (): void => {};
  const check = (): void => {
    if (lease.isValid) cancel = clock.timer(LEASE_CHECK_MS, check);
    else onExpired();
  };
  cancel = clock.timer(LEASE_CHECK_MS, check);
  return {
    async finish(last, through = runs.through) {
      cancel();
      try {
        await lease.write(FORMAT.stringify({ through, last } satisfies Runs));
      } finally {
        await lease.release();
      }
    },
  };
}

function decode(text: string | undefined, id: string): Runs {
  return text === undefined ? {} : FORMAT.parse<Runs>(`the record "${id}"`, text, []);
}
