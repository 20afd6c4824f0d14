import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { call, type Result } from "../../api.ts";
import { ActionButton } from "../../components/buttons.tsx";
import { ErrorNotice } from "../../components/feedback.tsx";
import { useDraft } from "./draft.ts";
import { Editor } from "./editor.tsx";
import { MASK, type Source } from "./validate.ts";

/** Longer than on other pages, because the process parses and checks the file each time. */
const REFRESH_MS = 10_000;

export function ConfigurationPage() {
  const client = useQueryClient();
  const {
    data: source,
    failureReason: error,
    isError,
  } = useQuery({
    queryKey: ["configuration", "source"],
    queryFn: ({ signal }) => call("configSource", {}, signal),
    refetchInterval: REFRESH_MS,
  });
  const reload = useMutation({
    mutationFn: () => call("configReload", {}),
    onSettled: () => void client.invalidateQueries({ queryKey: ["configuration"] }),
  });
  return (
    <>
      <div className="toolbar">
        <h1>Configuration</h1>
        <span className="muted wraps">{source?.source}</span>
        <ActionButton className="end" isBlocked={reload.isPending} onClick={() => reload.mutate()}>
          Reload from file
        </ActionButton>
      </div>
      <p className="muted">Try changes here, make them in the file and reload. The console does not save a draft.</p>
      <ErrorNotice error={reload.error} />
      <ErrorNotice error={error} />
      {reload.data && <Changes changes={reload.data} />}
      {source?.syntax_error !== undefined && (
        <p role="alert" className="notice bad">
          <strong>The file has a syntax error.</strong> It cannot be shown, because mqb cannot find the secrets in it.
          <span className="hint">{source.syntax_error}</span>
        </p>
      )}
      {source && !isError && source.syntax_error === undefined && <Document source={source} />}
    </>
  );
}

/** The file, or the user's draft of it. A draft of an earlier version is set aside, so that it never hides a change. */
function Document({ source }: { source: Source }) {
  const [draft, setDraft] = useDraft();
  const base = source.document;
  const isCurrent = draft?.base === base;
  const text = isCurrent ? draft.text : base;
  const edit = (next: string): void => setDraft(next === base ? undefined : { text: next, base });
  return (
    <>
      <CopyWarning source={source} text={text} />
      <div className="toolbar draft">
        <span className={`badge ${isCurrent ? "warning" : "neutral"}`}>{isCurrent ? "Draft" : "File"}</span>
        {draft && !isCurrent && draft.text !== base && (
          <>
            <span role="status">The file has changed since you made your draft.</span>
            <button type="button" onClick={() => edit(draft.text)}>
              Restore draft
            </button>
          </>
        )}
        {draft && draft.text !== base && (
          <button type="button" onClick={() => setDraft(undefined)}>
            Discard draft
          </button>
        )}
      </div>
      <Editor text={text} source={source} onChange={edit} />
    </>
  );
}

function CopyWarning({ source, text }: { source: Source; text: string }) {
  if (source.as_written && !(source.masked && text.includes(MASK))) return null;
  return (
    <p className="notice warning">
      <strong>Do not replace the file with this text.</strong>{" "}
      {source.as_written
        ? `Secrets that the file has in plain text are shown as ${MASK}.`
        : `The file is a module or has errors, so its values are shown, with variables expanded and secrets as ${MASK}.`}
    </p>
  );
}

function Changes({ changes: { added, changed, removed, failed } }: { changes: Result<"configReload"> }) {
  const parts = Object.entries({ added, restarted: changed, removed })
    .filter(([, names]) => names.length > 0)
    .map(([verb, names]) => `${verb} ${names.join(", ")}`);
  return (
    <p role="status" className={`notice ${failed.length > 0 ? "bad" : "good"}`}>
      Reloaded: {parts.join("; ") || "no route changed"}.
      {failed.map(({ name, error }) => (
        <span key={name} className="hint">
          {name} could not start: {error}
        </span>
      ))}
    </p>
  );
}
