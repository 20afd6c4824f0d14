import type { Route } from "../api.ts";
import { formatCount, plural, visible } from "../format.ts";

type Table = NonNullable<NonNullable<Route["input"]>["tables"]>[number];

const STATES = {
  copying: { label: "Copying", tone: "warning", rank: 0 },
  waiting: { label: "Waiting", tone: "neutral", rank: 1 },
  streaming: { label: "Copied", tone: "good", rank: 2 },
};

export function summarizeTables(tables: readonly Table[]): string {
  const copied = tables.filter(({ state }) => state === "streaming").length;
  return `${formatCount(copied)} of ${plural(tables.length, "table")} copied`;
}

export function MirrorTables({ tables }: { tables: readonly Table[] }) {
  const isCopying = tables.some(({ state }) => state === "copying");
  return (
    <section className="card list" aria-label="Tables">
      <header className="toolbar">
        <h2>Tables</h2>
        <span className="muted">{summarizeTables(tables)}</span>
      </header>
      {tables
        .toSorted((a, b) => STATES[a.state].rank - STATES[b.state].rank)
        .map((table) => (
          <div key={table.name} className="mirrored">
            <strong>{visible(table.name)}</strong>
            <span className={`badge ${STATES[table.state].tone}`}>{STATES[table.state].label}</span>
            <div className="muted">
              {table.state === "streaming" ? (
                `Changes ${isCopying ? "resume after the copy" : "are streamed"}`
              ) : (
                <Progress table={table} />
              )}
            </div>
          </div>
        ))}
    </section>
  );
}

function Progress({ table: { name, copied_rows: copied, estimated_rows: estimate, reason } }: { table: Table }) {
  const again = reason !== undefined && <span className="hint">Copied again: {visible(reason)}</span>;
  if (copied === undefined) {
    return (
      <>
        {estimate !== undefined && `About ${plural(estimate, "row")}`}
        {again}
      </>
    );
  }
  // Statistics can be outdated.
  const total = estimate !== undefined && estimate >= copied ? estimate : undefined;
  return (
    <>
      <progress aria-label={`Copy of ${name}`} {...(total !== undefined && { value: copied, max: total })} />
      {total === undefined ? plural(copied, "row") : `${formatCount(copied)} of about ${plural(total, "row")}`}
      {again}
    </>
  );
}
