import { CaptureSource, ChangeCheckpoint, consumeOf } from "@mqb/cdc";
import type { CheckpointContext, OpenContext } from "@mqb/sdk";
import { databaseLocation, valueOptionsOf, withValueFormat } from "@mqb/sql/unstable";
import type pg from "pg";
import { destroyConnection } from "../../client/connect.ts";
import { target as targetOf } from "../../client/url.ts";
import { dialect } from "../../dialect/dialect.ts";
import { ValueForms } from "../../values/forms.ts";
import { type CdcConfig, slotOf } from "../config.ts";
import type { PublishedTable } from "../server/catalog.ts";
import { classifyCdcError } from "../server/classify.ts";
import { connect, disconnect } from "../server/connection.ts";
import { oldRowWarnings } from "../server/old-rows.ts";
import { CatalogConnection } from "./catalog-connection.ts";
import { FirstStart } from "./first-start.ts";

export function sourceOf(config: CdcConfig): string {
  return `postgres_cdc:${slotOf(config)}`;
}

/** Returns `undefined` without a `checkpoint_store`. */
export async function openCheckpoint(
  config: CdcConfig,
  context: Pick<CheckpointContext, "baseDir" | "clock" | "openStore">,
): Promise<ChangeCheckpoint | undefined> {
  const { checkpoint_store: store } = config;
  if (store == null) return undefined;
  const id = config.cursor_id ?? slotOf(config);
  const location = databaseLocation(config.url, dialect, context.baseDir);
  const holder = `replication slot ${slotOf(config)}`;
  const phaseKey = consumeOf(config) === "capture_all" ? `sequence:${id}` : undefined;
  return ChangeCheckpoint.open(
    { store, holder, location, id, phaseKey, key: `postgres_cdc:${id}`, source: sourceOf(config) },
    context,
  );
}

/** The connections and the checkpoint of one opened source. */
export class Resources extends CaptureSource<CdcConfig> {
  readonly slot: string;
  readonly types: ValueForms;
  readonly catalog: CatalogConnection = new CatalogConnection(this);
  readonly firstStart: FirstStart = new FirstStart(this);
  isOnStandby = false;
  private readonly clients = new Set<pg.Client>();
  private readonly aborted = new AbortController();

  constructor(config: CdcConfig, context: OpenContext) {
    super(config, context, targetOf(config.url), slotOf(config));
    this.slot = slotOf(config);
    const values = valueOptionsOf(withValueFormat(config, context.routeOutput));
    // The rows of a snapshot that a stream follows must look like its changes.
    this.types = this.consume === "snapshot" ? ValueForms.forQueries(values) : ValueForms.forChanges(values);
  }

  async openCheckpoint(): Promise<void> {
    this.checkpoint ??= await openCheckpoint(this.config, this.context);
  }

  async warnAboutOldRows(client: pg.Client, tables: readonly PublishedTable[]): Promise<void> {
    if (!this.config.old_values) return;
    for (const warning of await oldRowWarnings(client, tables)) this.warnOnce(warning);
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
    const { path, baseDir, log, local } = this.context;
    const client = await connect(this.config, { path, baseDir, log, local, signal: this.aborted.signal }, replication);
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
    const { context } = this;
    await this.catalog.release();
    this.abort();
    // Outside a route, a close does not tell whether anything has failed.
    const isInRoute = context.routeOutput !== undefined;
    const reason = context.closing()?.reason;
    // There is no reason yet if `open` has failed.
    const hasFailed = isInRoute && (reason === undefined || reason === "other");
    if (hasFailed) await this.firstStart.undo();
    await this.checkpoint?.close();
  }

  /** Loads the user-defined types of the tables' columns into `types`. */
  async loadTypes(client: pg.Client, tables: readonly Pick<PublishedTable, "columns">[]): Promise<void> {
    const oids = tables.flatMap(({ columns }) => columns.map(({ type }) => type));
    await this.types.load(client, oids);
  }
}
