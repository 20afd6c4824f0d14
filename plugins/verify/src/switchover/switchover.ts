import { isMirrored } from "@mqb/cdc";
import type { SwitchoverOptions, SwitchoverReport } from "@mqb/host";
import { describeError, sleep } from "@mqb/sdk";
import {
  checkForeignKeys,
  createMarkerTable,
  driverFor,
  findSwitchover,
  type MirrorControl,
  mirrorName,
  type SwitchoverMarker,
  splitTableList,
  writeMarker,
} from "@mqb/sql/unstable";
import { errors } from "../errors.ts";
import { type OpenDatabase, withDatabases } from "../verify/databases.ts";
import { pairTables, type TablePair } from "../verify/table-pairs.ts";
import { verifyPair } from "../verify/verify.ts";
import { type CounterPlan, counterName, planCounters } from "./counter-plan.ts";
import { findOmissions, someOf, unpopulatedViews } from "./omissions.ts";
import { findSchemaGaps } from "./schema-gaps.ts";
import { existingStateTables, removeTargetState, targetStateProblems } from "./target-state.ts";

const MAX_EXAMPLES = 10;
const INCOMPLETE_HINT =
  "complete the target's schema, or pass --allow-incomplete if the application needs none of this";

/**
 * Ends a mirror, and makes its target ready for the application. A refusal changes nothing except by catching up.
 * @throws A `config` error if the endpoints are not those of a mirror that has been started.
 */
export async function switchOver(options: SwitchoverOptions): Promise<SwitchoverReport> {
  const { url } = options.source;
  const control =
    typeof url === "string" ? driverFor(url, options.service).mirror?.(options.source, options) : undefined;
  if (!control)
    throw errors.SWITCHOVER(
      { reason: "the source is not a mirror of PostgreSQL, MySQL or MariaDB tables" },
      { hint: "pass the arguments of the mirror's mqb copy, whose source is a CDC URI with tables=" },
    );
  try {
    return await withDatabases(options, "write", (source, target) =>
      new Switchover(options, control, source, target).run(),
    );
  } finally {
    await control.close();
  }
}

/**
 * One attempt: compare the schemas → observe the source → catch up → verify → populate the materialized views → advance
 * the counters → write the marker → remove the mirror.
 *
 * The marker is the commit point. Before it, an interruption leaves a working mirror, and at most counters that are
 * ahead and populated views. After it, no mirror starts, the application may be writing to the target, and only the removal is repeated.
 * The lease is held from the end of the catch-up on, so no other process of the mirror writes meanwhile.
 */
class Switchover {
  private readonly options: SwitchoverOptions;
  private readonly control: MirrorControl;
  private readonly source: OpenDatabase;
  private readonly target: OpenDatabase;
  private readonly mirror: string;
  private readonly report: SwitchoverReport = {
    outcome: "refused",
    problems: [],
    statements: [],
    tables: [],
    foreignKeys: 0,
    counters: [],
    removed: [],
    notes: [],
  };

  constructor(options: SwitchoverOptions, control: MirrorControl, source: OpenDatabase, target: OpenDatabase) {
    this.options = options;
    this.control = control;
    this.source = source;
    this.target = target;
    this.mirror = mirrorName(control.owner, source.database.target);
  }

  async run(): Promise<SwitchoverReport> {
    const { report, control, target } = this;
    const earlier = await findSwitchover(target.database, this.mirror, []);
    const marker = earlier ?? (await this.verifyAndCommit());
    if (!marker) return report;
    report.outcome = earlier ? "resumed" : "switched";
    if (earlier) report.notes.push(`the tables were switched over at ${earlier.time}, and are not compared again`);
    // Removing the checkpoint creates its table if that is missing.
    const existing = await existingStateTables(target.database);
    report.removed.push(...(await control.remove()));
    for (const table of await removeTargetState(target.database, this.options.route, control.owner, marker))
      if (existing.includes(table)) report.removed.push(`the target's table ${table}`);
    return report;
  }

  /** Returns `undefined` for a refusal. */
  private async verifyAndCommit(): Promise<SwitchoverMarker | undefined> {
    const { options, control, source, target, report } = this;
    const { clock, log, signal } = options;
    const refuses = (problems: readonly string[]): boolean => report.problems.push(...problems) > 0;
    const before = await this.listPairs();
    await this.requireMirror(before);
    if (refuses([...(await control.missingPrivileges()), ...(await targetStateProblems(target.database))])) return;
    // The application is down by now, so this must not wait for the comparison of the rows.
    if (!options.allowIncomplete && refuses(await this.schemaProblems(before))) return;

    log.info("observing the source");
    const changes = await this.watch(before);
    await sleep(clock, options.quietMs, signal);
    if (refuses(await changes())) return;

    log.info("catching up");
    await control.takeOver();
    await options.catchUp();
    await control.takeOver();

    const pairs = await this.listPairs();
    const plan = await this.verify(pairs);
    const omissions = await findOmissions(source, target, pairs);
    // Catching up may have created or redefined a table.
    if (options.allowIncomplete) omissions.push(...(await findSchemaGaps(source, target, pairs)).descriptions);
    else refuses(await this.schemaProblems(pairs));

    if (report.problems.length === 0) await this.populateViews();
    if (refuses(await changes()) || !plan) return;

    signal.throwIfAborted();
    await createMarkerTable(target.database);
    for (const { counter, next } of plan.advances) {
      await counter.advance(next);
      report.counters.push({ name: counterName(counter), next: String(next) });
    }
    report.notes.push(...omissions);
    const time = new Date(clock.now()).toISOString();
    const marker = { mirror: this.mirror, time, tables: pairs.map((pair) => pair.target) };
    await writeMarker(target.database, marker);
    return marker;
  }

  /** Also adds the statements that solve them to the report. */
  private async schemaProblems(pairs: readonly TablePair[]): Promise<string[]> {
    const { descriptions, statements } = await findSchemaGaps(this.source, this.target, pairs);
    this.report.statements.push(...statements);
    return descriptions.length > 0 ? [...descriptions, INCOMPLETE_HINT] : [];
  }

  /** The user cannot do this beforehand, because the views need the last rows. */
  private async populateViews(): Promise<void> {
    const { options, source, target, report } = this;
    for (const view of await unpopulatedViews(source, target)) {
      options.log.info(`populating ${view}`);
      try {
        await target.database.execute(`REFRESH MATERIALIZED VIEW ${view}`, [], options.signal);
        report.notes.push(`populated the materialized view ${view}`);
      } catch (error) {
        options.signal.throwIfAborted();
        const failure = `cannot populate the materialized view ${view}: ${describeError(error)}`;
        if (options.allowIncomplete) report.notes.push(failure);
        else report.problems.push(`${failure}; refresh it as its owner, or pass --allow-incomplete`);
      }
    }
  }

  private listPairs(): Promise<TablePair[]> {
    const { source, signal } = this.options;
    const patterns = source["tables"] as string | readonly string[] | null | undefined;
    const tables = patterns == null ? undefined : splitTableList(patterns);
    return pairTables(this.source, this.target, { tables, isMirror: true, signal });
  }

  /** Other arguments than the mirror's would start a second mirror, and leave the slot of the first behind. */
  private async requireMirror(pairs: readonly TablePair[]): Promise<void> {
    const { database } = this.target;
    const names = pairs.map((pair) => pair.target);
    const other = await findSwitchover(database, this.mirror, names);
    if (other)
      throw errors.SWITCHOVER({
        reason: `the mirror ${other.mirror} was switched over to these tables at ${other.time}`,
      });
    for (const name of names) if ((await isMirrored(database, name)) && (await this.control.exists())) return;
    throw errors.SWITCHOVER(
      { reason: `no mirror ${this.control.owner} writes to ${database.target}` },
      {
        hint: "pass exactly the arguments of the mirror's mqb copy; if there is no mirror yet, run that command first",
      },
    );
  }

  /** Returns a function that describes the changes of the source's rows and definitions since this call. */
  private async watch(before: readonly TablePair[]): Promise<() => Promise<string[]>> {
    const tables = before.map(({ source, sourceInfo }) => ({
      schema: source.schema!,
      table: source.table,
      info: sourceInfo,
    }));
    const findActivity = await this.control.watch(tables);
    const definitions = (pairs: readonly TablePair[]) =>
      new Map(pairs.map(({ source, sourceInfo }) => [source.written, JSON.stringify(sourceInfo.columns)]));
    return async () => {
      this.options.signal.throwIfAborted();
      const [old, current] = [definitions(before), definitions(await this.listPairs())];
      const altered = [...new Set([...old.keys(), ...current.keys()])].filter(
        (name) => old.get(name) !== current.get(name),
      );
      const { changed, open } = altered.length > 0 ? { changed: altered, open: [] } : await findActivity();
      return [
        ...(changed.length > 0
          ? [`the source still changes: ${someOf([...new Set(changed)].sort())}; stop the application first`]
          : []),
        ...open.map((transaction) => `the source may still change: ${transaction}; commit it or roll it back`),
      ];
    };
  }

  /** Adds its findings to the report. Returns `undefined` if a table differs. */
  private async verify(pairs: readonly TablePair[]): Promise<CounterPlan | undefined> {
    const { source, target, report } = this;
    const { log, signal } = this.options;
    for (const pair of pairs) {
      log.info(`comparing ${pair.source.written}`);
      report.tables.push(await verifyPair(source, target, pair, { maxExamples: MAX_EXAMPLES, signal }));
    }
    const differing = report.tables.filter(({ equal }) => !equal);
    for (const { source: name, skipReason } of differing) {
      const remedy = skipReason
        ? `${skipReason}, so copy it with mqb copy 'SOURCE?table=${name}' 'TARGET?table=…' --overwrite`
        : "have it copied again with mqb verify --repair";
      report.problems.push(`${name} differs: ${remedy}`);
    }
    if (differing.length > 0) return undefined;

    log.info("checking foreign keys and sequences");
    const keys = await checkForeignKeys(
      target.database,
      pairs.map((pair) => pair.target),
      signal,
    );
    const plan = await planCounters(source, target, pairs);
    report.foreignKeys = keys.checked;
    report.problems.push(...keys.problems, ...plan.problems);
    return plan;
  }
}
