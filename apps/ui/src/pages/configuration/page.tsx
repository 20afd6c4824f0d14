import { useCallback, useEffect, useRef, useState } from "react";
import { call, type Result } from "../api.ts";
import { ActionButton } from "../components/access.tsx";
import { ErrorNotice } from "../components/feedback.tsx";
import { plural } from "../format.ts";
import { useAction, useQuery } from "../hooks.ts";

const DEBOUNCE_MS = 400;
const TONES = { error: "bad", warning: "warning", note: "neutral" };

const DRAFT_KEY = "mqb-draft";
const MASK = "***";
/** Stands in for `${env:…}` and `${file:…}`, which the server does not resolve for a draft. */
const HIDDEN = "MQB_HIDDEN";
const SERVER_REFERENCE = /\$\{(?:env|file):[^}\n]*\}/g;

type Source = Result<"configSource">;

const loadConfiguration = (signal: AbortSignal) => call("configSource", {}, signal);

/** The draft lasts as long as the browser's tab. */
function useDraft(): [string | undefined, (text: string | undefined) => void] {
  const [draft, setDraft] = useState(() => sessionStorage.getItem(DRAFT_KEY) ?? undefined);
  const store = (text: string | undefined): void => {
    setDraft(text);
    if (text === undefined) sessionStorage.removeItem(DRAFT_KEY);
    else sessionStorage.setItem(DRAFT_KEY, text);
  };
  return [draft, store];
}

export function ConfigurationPage() {
  const { data: source, error, refresh } = useQuery(loadConfiguration);
  const reload = useAction<Result<"configReload">>();
  const [draft, setDraft] = useDraft();
  const text = draft ?? source?.document ?? "";
  return (
    <>
      <div className="toolbar">
        <h1>Configuration</h1>
        <span className="muted">{source?.source}</span>
        {draft !== undefined && draft !== source?.document && (
          <>
            <span className="badge warning">Draft</span>
            <button type="button" onClick={() => setDraft(undefined)}>
              Discard draft
            </button>
          </>
        )}
        <ActionButton
          className="end"
          aria-disabled={reload.pending}
          onClick={() => reload.run(() => call("configReload", {}).finally(refresh))}
        >
          Reload from file
        </ActionButton>
      </div>
      <p className="muted">Try changes here, make them in the file and reload. The console does not save a draft.</p>
      {source && <CopyWarning source={source} text={text} />}
      <ErrorNotice error={reload.error ?? error} />
      {reload.data && <Changes changes={reload.data} />}
      {(source ?? error) && (
        <Editor
          text={text}
          source={source}
          onChange={(next) => setDraft(next === source?.document ? undefined : next)}
        />
      )}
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

/** Validates the file itself if it is unchanged. In a draft, an error about a masked value is only a note. */
async function validate(document: string, source: Source | undefined, signal: AbortSignal) {
  if (source?.as_written && document === source.document) {
    const result = await call("check", {}, signal);
    const problems = result.problems.map((one) => (one.source === source.source ? one : { ...one, line: 0 }));
    return { ...result, problems };
  }
  const variables: Record<string, string> = { ...source?.variables, [HIDDEN]: MASK };
  const submitted = document.replace(SERVER_REFERENCE, () => `\${${HIDDEN}}`);
  const result = await call("check", { document: submitted, variables }, signal);
  const lines = submitted.split("\n");
  const isMasked = ({ line, column }: (typeof result.problems)[number]): boolean => {
    // From the key or value that the problem points to, up to the next member.
    const value = /^(?:\$\{[^}]*\}|[^,{}])*/.exec(lines[line - 1]?.slice(column - 1) ?? "")![0];
    return value.replace(/\$\{?(\w+)/g, (written, name: string) => variables[name] ?? written).includes(MASK);
  };
  const problems = result.problems.map((one) =>
    one.level === "error" && isMasked(one)
      ? { ...one, level: "note" as const, hint: "the value is masked here, so this may not apply to the file" }
      : one,
  );
  const errors = problems.filter(({ level }) => level === "error").length;
  return { ...result, problems, errors };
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

interface EditorProps {
  readonly text: string;
  readonly source: Source | undefined;
  readonly onChange: (text: string) => void;
}

function Editor({ text, source, onChange }: EditorProps) {
  const input = useRef<HTMLTextAreaElement>(null);
  const [document, setDocument] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setDocument(text), DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  const { data, error, pending } = useQuery(
    useCallback((signal) => validate(document, source, signal), [document, source]),
  );
  const lines = text.split("\n");
  const invalidLines = new Set(data?.problems.filter(({ level }) => level === "error").map(({ line }) => line));
  const goTo = (line: number, column: number): void => {
    const offset = lines.slice(0, line - 1).reduce((total, { length }) => total + length + 1, column - 1);
    input.current?.setSelectionRange(offset, offset);
    input.current?.focus();
  };
  const failure = data?.errors === 0 ? "Masked values prevent a full check" : plural(data?.errors ?? 1, "error");
  const summary = data?.ok ? `Valid: ${plural(data.routes.length, "route")}` : failure;
  return (
    <div className="columns wide">
      <div className="card editor">
        <div aria-hidden="true">
          {Array.from(lines, (_, index) => index + 1).map((line) => (
            <div key={line} className={invalidLines.has(line) ? "invalid" : undefined}>
              {line}
            </div>
          ))}
        </div>
        <textarea
          ref={input}
          aria-label="Configuration in YAML"
          value={text}
          rows={Math.max(20, lines.length + 1)}
          wrap="off"
          spellCheck={false}
          onChange={({ target }) => onChange(target.value)}
        />
      </div>
      <section className="card stack sticky">
        <h2 aria-live="polite">{pending || document !== text ? "Validating…" : summary}</h2>
        <ErrorNotice error={error} />
        {data?.problems.map(({ level, line, column, message, hint, text: key }) => (
          <div key={key} className={`notice ${TONES[level]}`}>
            {line > 0 && (
              <button type="button" className="link" onClick={() => goTo(line, column)}>
                Line {line}
              </button>
            )}{" "}
            {level}: {message}
            {hint && <span className="hint">Hint: {hint}</span>}
          </div>
        ))}
      </section>
    </div>
  );
}
