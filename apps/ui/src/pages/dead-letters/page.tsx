import { useState } from "react";
import { ApiError, type Route } from "../../api.ts";
import { ActionButton } from "../../components/buttons.tsx";
import { Empty, ErrorNotice } from "../../components/feedback.tsx";
import { useActions } from "./actions.ts";
import { LetterList } from "./list.tsx";
import { type Filter, useListing } from "./listing.ts";
import { Reasons } from "./reasons.tsx";
import { LastResult } from "./result.tsx";

export function DeadLetters({ route, isShown }: { route: Route; isShown: boolean }) {
  const [typed, setTyped] = useState("");
  const [peeks, setPeeks] = useState(false);
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const { query, view, setView } = useListing(route, peeks, isShown);
  const actions = useActions(route.name, (ids) => setSelected((ticked) => ticked.difference(new Set(ids))));

  const { data, failureReason: error } = query;
  const { search, reason, cause } = view.filter;
  const filterBy = (filter: Filter): void => setView({ filter, cursors: [] });
  const typedSearch = typed.trim() || undefined;
  const needsPeek = error instanceof ApiError && error.code === "MQB_HOST_DEAD_LETTERS_NEED_PEEK";
  const isOutdated = query.isPlaceholderData || query.isStale;
  return (
    <>
      <form
        className="toolbar"
        onSubmit={(event) => {
          event.preventDefault();
          filterBy({ reason, cause, search: typedSearch });
        }}
      >
        <input
          type="search"
          value={typed}
          aria-label="Search dead letters"
          placeholder="Text or id"
          title="Searches payloads, metadata, errors and ids"
          onChange={({ target }) => {
            setTyped(target.value);
            if (target.value === "" && search !== undefined) filterBy({ reason, cause });
          }}
        />
        <button type="submit">Search</button>
        <button type="button" onClick={() => void query.refetch()}>
          Refresh
        </button>
        {(reason ?? cause) !== undefined && (
          <button type="button" onClick={() => filterBy({ search })}>
            Show all causes
          </button>
        )}
        {actions.isBusy && <span className="muted">Working…</span>}
        {isOutdated && query.isFetching && <span className="muted">Loading…</span>}
      </form>
      {needsPeek ? (
        <div className="notice warning stack">
          <p>{error.message}. No dead letter is lost.</p>
          <div className="toolbar">
            <ActionButton onClick={() => setPeeks(true)}>Read the queue</ActionButton>
          </div>
        </div>
      ) : (
        <ErrorNotice error={error} />
      )}
      {data && data.listing.total > 0 && (
        <Reasons reasons={data.listing.reasons} onSelect={(group) => filterBy({ search, ...group })} />
      )}
      <LastResult actions={actions} />
      {data?.listing.total === 0 && <NoLetters filter={data.view.filter} />}
      {data && data.listing.total > 0 && (
        <LetterList
          store={{ route: route.name, peeks }}
          view={data.view}
          listing={data.listing}
          isOutdated={isOutdated}
          isSearchPending={typedSearch !== search}
          selected={selected}
          actions={actions}
          onSelect={setSelected}
          onNavigate={setView}
        />
      )}
      {actions.dialog}
    </>
  );
}

function NoLetters({ filter }: { filter: Filter }) {
  if (Object.values(filter).some(Boolean)) return <Empty title="No dead letters match" />;
  return <Empty title="No dead letters">Messages that cannot be delivered appear here.</Empty>;
}
