import type { ChangeCheckpoint } from "@mqb/cdc";
import type { OpenContext } from "@mqb/sdk";
import type pg from "pg";
import { destroyConnection } from "../../client/connect.ts";
import { target as targetOf } from "../../client/url.ts";
import { UserTypes } from "../../user-types.ts";
import { type CdcConfig, slotOf } from "../config.ts";
import { openCheckpoint, type Progress } from "../positions.ts";
import { classifyCdcError } from "../server/classify.ts";
import { connect, disconnect } from "../server/connection.ts";
import { PROGRESS, WARNED } from "./session.ts";

/** The connections and the checkpoint of one opened source. */
export class Resources {
  readonly config: CdcConfig;
  readonly context: OpenContext;
  readonly target: string;
  readonly slot: string;
  readonly types: UserTypes = new UserTypes();
  checkpoint: ChangeCheckpoint | undefined;
  private readonly clients = new Set<pg.Client>();
  private readonly aborted = new AbortController();

  constructor(config: CdcConfig, context: OpenContext) {
    this.config = config;
    this.context = context;
    this.target = targetOf(config.url);
    this.slot = slotOf(config);
  }

  async openCheckpoint(): Promise<void> {
    this.checkpoint ??= await openCheckpoint(this.config, this.context);
  }

  /** Runs `work` on a new connection. */
  async withConnection<T>(work: (client: pg.Client) => Promise<T>, replication = false): Promise<T> {
    const client = await this.connect(replication);
    try {
      return await work(client);
    } catch (error) {
      throw classifyCdcError(error, this.target);
    } finally {
      await this.disconnect(client);
    }
  }

  async connect(replication: boolean): Promise<pg.Client> {
    const { path, baseDir } = this.context;
    const client = await connect(this.config, { path, baseDir, signal: this.aborted.signal }, replication);
    this.clients.add(client);
    return client;
  }

  async disconnect(client: pg.Client): Promise<void> {
    await disconnect(client);
    this.clients.delete(client);
  }

  /** Makes a consumer responsible for closing the connection. */
  transfer(client: pg.Client): void {
    this.clients.delete(client);
  }

  /** Interrupts pending work, such as a slot creation that waits for open transactions. */
  abort(): void {
    this.aborted.abort();
    for (const client of this.clients) destroyConnection(client);
  }

  async dispose(): Promise<void> {
    this.abort();
    await this.checkpoint?.close();
  }

  /** Logs each distinct message once per route. */
  warnOnce(message: string): void {
    const { session, log } = this.context;
    const warned = (session.get(WARNED) as Set<string> | undefined) ?? new Set();
    if (!warned.has(message)) log.warn(message);
    session.set(WARNED, warned.add(message));
  }

  get sourceMetadata(): boolean {
    return this.context.positions || this.config.source_metadata === true;
  }

  async progress(): Promise<Progress | undefined> {
    const cached = this.context.session.get(PROGRESS) as Progress | undefined;
    return cached ?? (await this.checkpoint?.readDocument<Progress>("backfill"));
  }

  async saveProgress(progress: Progress): Promise<void> {
    this.context.session.set(PROGRESS, progress);
    await this.checkpoint?.writeDocument("backfill", progress);
  }
}
