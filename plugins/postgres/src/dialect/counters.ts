import { type Counter, catalogName, qualifiedName, type SqlDatabase, textRows } from "@mqb/sql/unstable";

/** A column uses a sequence that it owns, or that its default or the default of its domain names. */
const SEQUENCES = String.raw`
SELECT n.nspname, s.relname, q.seqincrement, q.seqmin, q.seqmax, q.seqcycle, has_sequence_privilege(q.seqrelid, 'UPDATE'), (
  SELECT coalesce(json_agg(DISTINCT jsonb_build_array(tn.nspname, t.relname, a.attname,
    y.typcategory = 'N' AND coalesce(pg_get_expr(f.adbin, f.adrelid), y.typdefault, '') ~ '^$|^\(*nextval\(.*::regclass\)(\)::[\w ."]+)*$')), '[]')
  FROM (
    SELECT refobjid, refobjsubid FROM pg_depend
    WHERE classid = 'pg_class'::regclass AND objid = s.oid AND refclassid = 'pg_class'::regclass AND deptype IN ('a', 'i')
    UNION SELECT adrelid, adnum FROM pg_depend JOIN pg_attrdef ON classid = 'pg_attrdef'::regclass AND objid = pg_attrdef.oid
    WHERE refclassid = 'pg_class'::regclass AND refobjid = s.oid
    UNION SELECT attrelid, attnum FROM pg_depend JOIN pg_attribute ON classid = 'pg_type'::regclass AND objid = atttypid
    WHERE refclassid = 'pg_class'::regclass AND refobjid = s.oid AND NOT atthasdef) used (relation, number)
  JOIN pg_attribute a ON a.attrelid = used.relation AND a.attnum = used.number
  JOIN pg_type y ON y.oid = a.atttypid
  LEFT JOIN pg_attrdef f ON f.adrelid = a.attrelid AND f.adnum = a.attnum
  JOIN pg_class t ON t.oid = coalesce(pg_partition_root(a.attrelid), a.attrelid) AND t.relkind IN ('r', 'p')
  JOIN pg_namespace tn ON tn.oid = t.relnamespace)
FROM pg_sequence q JOIN pg_class s ON s.oid = q.seqrelid JOIN pg_namespace n ON n.oid = s.relnamespace
WHERE s.relpersistence <> 't' ORDER BY 1, 2`;

export async function listCounters(database: SqlDatabase): Promise<Counter[]> {
  return (await textRows(database, SEQUENCES)).map(([schema, sequence, step, min, max, cycles, mayUpdate, uses]) => {
    const name = catalogName(sequence!, schema!);
    const sql = qualifiedName(name);
    const increment = BigInt(step!);
    const columns = JSON.parse(uses!) as [string, string, string, boolean][];
    return {
      name,
      isSequence: true,
      columns: columns.map(([owner, table, column, isVerbatim]) => ({
        table: catalogName(table, owner),
        column,
        isVerbatim,
      })),
      increment,
      min: BigInt(min!),
      max: BigInt(max!),
      cycles: cycles === "t",
      async next() {
        const [[last, isCalled] = []] = await textRows(database, `SELECT last_value, is_called FROM ${sql}`);
        return BigInt(last!) + (isCalled === "t" ? increment : 0n);
      },
      advanceProblem: async () => (mayUpdate === "t" ? undefined : `run GRANT UPDATE ON SEQUENCE ${sql} TO the user`),
      advance(next) {
        const last = next - increment;
        const isCalled = last >= BigInt(min!) && last <= BigInt(max!);
        return textRows(database, `SELECT setval(?, ${isCalled ? last : next}, ${isCalled})`, sql);
      },
    };
  });
}
