import { useEffect, useRef } from "react";
import { ActionButton } from "../../components/buttons.tsx";
import { ErrorNotice } from "../../components/feedback.tsx";
import { formatCount, plural, visible } from "../../format.ts";
import type { ActionResult, Actions } from "./actions.ts";

/** The result of the last action. It stays in view while the list scrolls, until it is dismissed. */
export function LastResult({ actions }: { actions: Actions }) {
  const { data, error, reset } = actions.mutation;
  const element = useRef<HTMLDivElement>(null);
  const { failed = 0, held = 0 } = data && "replayed" in data ? data : {};
  // The button that started the action disappears with its letters, so the focus continues here.
  useEffect(() => {
    if (data && failed === 0) element.current?.focus({ preventScroll: true });
  }, [data, failed]);

  if (!data && !error) return null;
  return (
    <div ref={element} tabIndex={-1} className="card result">
      {data ? <Summary result={data} /> : <ErrorNotice error={error} />}
      {held > 0 && <ActionButton onClick={() => actions.askToOverwrite(held)}>Replay anyway…</ActionButton>}
      <button type="button" onClick={reset}>
        Dismiss
      </button>
    </div>
  );
}

function Summary({ result }: { result: ActionResult }) {
  const { replayed = 0, filtered = 0, failed = 0, held = 0, errors = [] } = "replayed" in result ? result : {};
  const missing = result.missing.length;
  const exceptions = [
    filtered > 0 && `A step filtered out ${plural(filtered, "message")}, which the target did not receive.`,
    failed > held && `${plural(failed - held, "message")} failed again.`,
    held > 0 && `${plural(held, "message")} could overwrite a newer record with the same key, and stayed pending.`,
    missing > 0 && `${formatCount(missing)} had already been replayed or discarded.`,
  ].filter(Boolean);
  const done =
    "replayed" in result
      ? `Replayed ${plural(replayed - filtered, "message")}.`
      : `Discarded ${plural(result.discarded, "message")}.`;
  return (
    <p role="status" className={`notice ${exceptions.length > 0 ? "warning" : "good"}`}>
      {[done, ...exceptions].join(" ")}
      {errors[0] && <span className="hint">{visible(errors[0].error)}</span>}
    </p>
  );
}
