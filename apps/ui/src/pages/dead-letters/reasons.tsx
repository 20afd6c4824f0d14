import { formatCount, visible } from "../../format.ts";
import type { Filter, Listing } from "./listing.ts";

/** The letters of all pages, counted by reason and cause. Selecting a group filters the list. */
export function Reasons({ reasons, onSelect }: { reasons: Listing["reasons"]; onSelect(group: Filter): void }) {
  return (
    <div className="card list reasons">
      {reasons.map(({ reason, count, causes }) => (
        <section key={reason}>
          <h2>
            <button type="button" className="group" onClick={() => onSelect({ reason })}>
              <span className="badge bad">{formatCount(count)}</span>
              <span>{visible(reason)}</span>
            </button>
          </h2>
          {causes
            .filter(({ pattern }) => pattern !== reason && pattern !== "")
            .map(({ id, pattern, count }) => (
              <button key={id} type="button" className="group" onClick={() => onSelect({ cause: id })}>
                <span className="muted">{formatCount(count)}</span>
                <span>{visible(pattern)}</span>
              </button>
            ))}
        </section>
      ))}
    </div>
  );
}
