import type pg from "pg";
import { type Candidate, establish, setStatements } from "./connect.ts";
import { lastRows, type PoolerAware } from "./query.ts";

/** Creates the client class for a pool. Each new client connects to the candidate that `current` returns. */
export function poolClient(Client: typeof pg.Client, current: () => Candidate): new () => pg.Client {
  return class extends Client implements PoolerAware {
    isBehindPooler = false;
    private readonly candidate: Candidate;

    constructor() {
      const candidate = current();
      super(candidate.config);
      this.candidate = candidate;
    }

    override connect(): Promise<pg.Client>;
    override connect(callback: (error: Error) => void): void;
    override connect(callback?: (error: Error) => void): Promise<pg.Client> | undefined {
      const connected = establish(this, this.candidate, () => super.connect().then(() => this.startSession()));
      if (!callback) return connected.then(() => this);
      connected.then(() => (callback as () => void)(), callback);
      return undefined;
    }

    private async startSession(): Promise<void> {
      // A pooler handles cancel requests itself, so it announces a process id of its own.
      const [row] = await lastRows(this, "SELECT pg_backend_pid()");
      this.isBehindPooler = Number(row![0]) !== (this as { processID?: number }).processID;
      if (!this.isBehindPooler) await this.query(setStatements("SESSION"));
    }
  };
}
