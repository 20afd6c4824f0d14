import type { SourceTable } from "@mqb/sql/unstable";
import type { Session } from "../../client/session.ts";
import { textLiteral } from "../../literal.ts";
import type { Write } from "../decode/statement.ts";
import { Tokens } from "../decode/tokens.ts";
import { endOfLog } from "../server.ts";

/** A trigger, by the name of its table, or a view or routine. */
interface Program {
  readonly type: string;
  readonly name: string;
  /** Absent if the user may not read the body. */
  readonly mentions: readonly SourceTable[] | undefined;
}

/** Finds the tables that a statement can write through triggers, views and routines. It caches the catalog. */
export class SideEffects {
  /** The end of the log after the latest catalog query. */
  position = 0n;
  private readonly programs = new Map<string, readonly Program[]>();
  private seesAll: boolean | undefined;

  /** Returns `undefined` if the user lacks the privileges to find out. */
  async of(session: Session, statement: Write): Promise<SourceTable[] | undefined> {
    this.seesAll ??= await seesAllPrograms(session);
    if (!this.seesAll) return undefined;
    const written: SourceTable[] = [];
    const visited = new Set<string>();
    const pending = [
      ...statement.tables.map((name) => ({ name, isWritten: true })),
      ...statement.mentions.map((name) => ({ name, isWritten: false })),
    ];
    for (const { name, isWritten } of pending) {
      const key = JSON.stringify([name, isWritten]);
      if (visited.has(key)) continue;
      visited.add(key);
      for (const { type, mentions } of await this.named(session, name)) {
        if (type === "trigger" && !isWritten) continue;
        if (!mentions) return undefined;
        // A view that is only read can still call a function.
        const writes = isWritten || type !== "view";
        if (writes) written.push(...mentions);
        pending.push(...mentions.map((mention) => ({ name: mention, isWritten: writes })));
      }
    }
    return written;
  }

  private async named(session: Session, { schema, table }: SourceTable): Promise<Program[]> {
    let programs = this.programs.get(schema);
    if (!programs) {
      programs = await programsOf(session, schema);
      this.position = (await endOfLog(session)).position;
      this.programs.set(schema, programs);
    }
    return programs.filter(({ name }) => name === table.toLowerCase());
  }
}

/** The catalog silently omits the triggers and routines that the user has no privilege for. */
async function seesAllPrograms(session: Session): Promise<boolean> {
  const { rows } = await session.query("SHOW GRANTS");
  const global = rows.flatMap(([grant]) => /^GRANT ([\w ,]+) ON \*\.\* /.exec(String(grant))?.[1]?.split(/, ?/) ?? []);
  return global.includes("ALL PRIVILEGES") || (global.includes("SELECT") && global.includes("TRIGGER"));
}

async function programsOf(session: Session, schema: string): Promise<Program[]> {
  const programs: Program[] = [];
  for (const [type, query] of Object.entries({
    trigger: "EVENT_OBJECT_TABLE, ACTION_STATEMENT FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA",
    view: "TABLE_NAME, VIEW_DEFINITION FROM information_schema.VIEWS WHERE TABLE_SCHEMA",
    routine: "ROUTINE_NAME, ROUTINE_DEFINITION FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA",
  }))
    for (const [name, body] of (await session.query(`SELECT ${query} = ${textLiteral(schema)}`)).rows)
      programs.push({ type, name: String(name).toLowerCase(), mentions: mentionsOf(String(body ?? ""), schema) });
  return programs;
}

/** The catalog removes the escapes from string literals, so quotes cannot be trusted to delimit them. */
function mentionsOf(body: string, schema: string): SourceTable[] | undefined {
  return body === "" ? undefined : Tokens.of(body.replace(/['#]|-- /g, " ")).mentions(schema);
}
