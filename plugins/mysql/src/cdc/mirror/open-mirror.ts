import {
  cdcErrors,
  checkTargetNames,
  MirrorConsumer,
  MirrorState,
  rejectSelfMirror,
  rejectSwitchedOver,
  type SessionLock,
} from "@mqb/cdc";
import { type Consumer, describeError } from "@mqb/sdk";
import type { TablePatterns } from "@mqb/sql/unstable";
import { dialect } from "../../dialect/dialect.ts";
import type { Resources } from "../resources.ts";
import { committedEnd, type Server } from "../server.ts";
import { History } from "./history.ts";
import { MysqlMirrorSource } from "./source.ts";

/** A named lock is visible to all sessions of the server. */
const SERVER_LOCK: SessionLock = {
  dialect,
  take: (id) => `SELECT GET_LOCK('mqb_${id}', 0)`,
  probe: (id) => `SELECT DATABASE() FROM DUAL WHERE IS_USED_LOCK('mqb_${id}') IS NOT NULL`,
};

export async function openMirror(resources: Resources, server: Server, patterns: TablePatterns): Promise<Consumer> {
  const { config, context, target } = resources;
  const state = await MirrorState.load(resources.checkpoint!, server.identity);
  const history = await History.load(resources.checkpoint!);
  state.beforeSave = () => history.save();
  const invalid = await resources.positionError(server);
  const startsOver = invalid !== undefined || !(await resources.hasPosition());
  if (startsOver) history.prune();
  const source = new MysqlMirrorSource({ resources, server, patterns, state, history });
  const tables = await source.listTables();
  await rejectSwitchedOver(resources, tables);
  await checkTargetNames(context, tables);
  await resources.withSession((session) => rejectSelfMirror(context, SERVER_LOCK, tables, (sql) => session.query(sql)));
  // Later, a pattern without a match means that a table was dropped, which must not stop the others.
  const [unmatched] = source.unmatched;
  if (state.isNew && unmatched !== undefined) throw cdcErrors.NO_TABLE({ table: unmatched, target });
  if (invalid) context.log.warn(`all tables must be copied again: ${describeError(invalid)}`);
  if (startsOver) {
    state.invalidateAll();
    if (!state.isNew) await state.save();
    await resources.resetPosition(
      await resources.withSession((session) => committedEnd(session, context.signal)),
      server,
    );
  }
  return MirrorConsumer.open({ origin: target, state, config, context, source });
}
