import { useState } from "react";
import { ActionButton, Button } from "../../components/buttons.tsx";
import { formatCount, plural, visible } from "../../format.ts";
import type { Actions, Scope } from "./actions.ts";
import { LetterRow } from "./letter.tsx";
import { type Filter, type Listing, PAGE_SIZE, type Store, type View } from "./listing.ts";

interface ListProps {
  readonly store: Store;
  readonly view: View;
  readonly listing: Listing;
  /** Another listing is about to replace this one. */
  readonly isOutdated: boolean;
  /** The search field has a text that the listing does not reflect. */
  readonly isSearchPending: boolean;
  /** The ids of the ticked letters of all pages. */
  readonly selected: ReadonlySet<string>;
  readonly actions: Actions;
  onSelect(ids: ReadonlySet<string>): void;
  onNavigate(view: View): void;
}

export function LetterList(props: ListProps) {
  const { store, listing, selected, actions, onSelect } = props;
  const [corrections, setCorrections] = useState<Readonly<Record<string, string | undefined>>>({});
  const onPage = new Set(listing.letters.map(({ id }) => id));
  const tick = (ids: ReadonlySet<string>, isTicked: boolean): void =>
    onSelect(isTicked ? selected.union(ids) : selected.difference(ids));
  return (
    <section className="card list" aria-label="Dead letters">
      <header className="toolbar">
        <label>
          <input
            type="checkbox"
            checked={onPage.size > 0 && onPage.isSubsetOf(selected)}
            onChange={({ target }) => tick(onPage, target.checked)}
          />{" "}
          Select this page
        </label>
        <Button className="link" isBlocked={selected.size === 0} onClick={() => onSelect(new Set())}>
          Clear selection
        </Button>
        <BulkCommands {...props} elsewhere={selected.difference(onPage).size} />
      </header>
      {listing.letters.map((letter) => (
        <div key={letter.id} className="letter">
          <label>
            <input
              type="checkbox"
              aria-label={`Select ${letter.id}`}
              checked={selected.has(letter.id)}
              onChange={({ target }) => tick(new Set([letter.id]), target.checked)}
            />
          </label>
          <LetterRow
            letter={letter}
            store={store}
            actions={actions}
            correction={corrections[letter.id]}
            onCorrect={(payload) => setCorrections({ ...corrections, [letter.id]: payload })}
          />
        </div>
      ))}
      <Pager {...props} />
    </section>
  );
}

/** @param props.elsewhere The number of selected letters that this page does not show. */
function BulkCommands(props: ListProps & { elsewhere: number }) {
  const { store, view, listing, isOutdated, isSearchPending, selected, actions, elsewhere } = props;
  const hasTicks = selected.size > 0;
  if (!hasTicks && isSearchPending)
    return <span className="muted end">Select Search to apply your text before you replay or discard.</span>;

  const scope = hasTicks
    ? tickedScope(store.route, selected, elsewhere)
    : listedScope(store.route, view.filter, listing);
  const subject = hasTicks ? `${formatCount(scope.count)} selected` : allOf(scope.count);
  const isBlocked = actions.isBusy || isOutdated;
  return (
    <div className="toolbar end">
      <ActionButton className="primary" isBlocked={isBlocked} onClick={() => actions.askToReplay(scope)}>
        Replay {subject}…
      </ActionButton>
      <ActionButton isBlocked={isBlocked} onClick={() => actions.askToDiscard(scope)}>
        Discard {subject}…
      </ActionButton>
    </div>
  );
}

function allOf(count: number): string {
  return `${count > 1 ? "all " : ""}${plural(count, "message")}`;
}

function tickedScope(route: string, selected: ReadonlySet<string>, elsewhere: number): Scope {
  const remark = elsewhere > 0 ? ` (${formatCount(elsewhere)} not on this page)` : "";
  const description = `${plural(selected.size, "selected message")} of ${route}${remark}`;
  return { selection: { ids: [...selected] }, count: selected.size, description };
}

function listedScope(route: string, filter: Filter, { total, until, reasons }: Listing): Scope {
  const { search, reason, cause } = filter;
  const pattern = reasons.flatMap(({ causes }) => causes).find(({ id }) => id === cause)?.pattern;
  const conditions = Object.entries({ text: search, reason, cause: pattern ?? cause }).flatMap(([name, value]) =>
    value === undefined ? [] : `the ${name} “${visible(value)}”`,
  );

  const messages = `${allOf(total)} of ${route}`;
  const description = conditions.length > 0 ? `${messages} with ${conditions.join(" and ")}` : messages;
  // `until` excludes the letters that have arrived since the listing.
  return { selection: { ...filter, until }, count: total, description };
}

function Pager({ view: { filter, cursors }, listing: { total, next }, onNavigate }: ListProps) {
  if (cursors.length === 0 && next === undefined) return null;
  const page = cursors.length + 1;
  const pages = next === undefined ? page : Math.max(page + 1, Math.ceil(total / PAGE_SIZE));
  return (
    <footer className="toolbar">
      <span className="muted" aria-live="polite">
        Page {formatCount(page)} of {formatCount(pages)}
      </span>
      <Button
        className="end"
        isBlocked={page === 1}
        onClick={() => onNavigate({ filter, cursors: cursors.slice(0, -1) })}
      >
        Previous
      </Button>
      <Button isBlocked={next === undefined} onClick={() => onNavigate({ filter, cursors: [...cursors, next!] })}>
        Next
      </Button>
    </footer>
  );
}
