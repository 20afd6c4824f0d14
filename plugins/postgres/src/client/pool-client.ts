import type { SessionMonitor } from "@mqb/sql/unstable";
import type pg from "pg";
import { type Candidate, establish } from "./connect.ts";
import { startSession, watchOf } from "./session.ts";
import { FORMAT_SETTINGS, READER_SETTINGS } from "./settings.ts";

/** Creates the client class for a pool. Each new client connects to the candidate that `current` returns. */
export function poolClient(
  Client: typeof pg.Client,
  current: () => Candidate,
  monitorFor: (candidate: Candidate) => SessionMonitor,
  isReader: boolean,
): new () => pg.Client {
  return class extends Client {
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

    override end(): Promise<void>;
    override end(callback: (error: Error) => void): void;
    override end(callback?: (error: Error) => void): Promise<void> | void {
      watchOf(this)?.closing();
      return super.end(callback!);
    }

    private async startSession(): Promise<void> {
      const settings = isReader ? READER_SETTINGS : FORMAT_SETTINGS;
      await startSession(this, this.candidate, monitorFor(this.candidate), { settings, isWriter: !isReader });
    }
  };
}
