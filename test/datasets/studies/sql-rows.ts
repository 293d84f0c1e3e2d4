// The rows of the three example studies, computed by SQLite from FHIR bundles. It shares no code
// with the engine, and knows only the forms of record that the generated and Synthea bundles have.
import { DatabaseSync } from 'node:sqlite'

const TABLES = `
CREATE TABLE resource AS
  SELECT f.name AS who, e.value ->> '$.resource.resourceType' AS kind, e.value -> '$.resource' AS r
  FROM file f, json_each(f.body, '$.entry') e;
CREATE INDEX by_type ON resource (kind, who);

CREATE TABLE person AS
  SELECT who, r ->> 'birthDate' AS born, substr(r ->> 'deceasedDateTime', 1, 10) AS died,
    iif(r ->> 'gender' IN ('female', 'male'), r ->> 'gender', 'other') AS sex
  FROM resource WHERE kind = 'Patient';

CREATE TABLE diagnosis AS
  SELECT who, c.value ->> 'code' AS code,
    substr(coalesce(r ->> 'onsetDateTime', r ->> 'recordedDate'), 1, 10) AS day
  FROM resource, json_each(r, '$.code.coding') c
  WHERE kind = 'Condition'
    AND coalesce(r ->> '$.verificationStatus.coding[0].code', 'confirmed') = 'confirmed'
    AND day <= (SELECT day FROM today);
CREATE TABLE diabetes AS SELECT * FROM diagnosis
  WHERE code IN ('44054006', '313436004', '237599002', '422034002') OR code LIKE 'E11%';
CREATE TABLE stroke AS SELECT * FROM diagnosis
  WHERE code IN ('230690007', '422504002') OR code LIKE 'I63%';

CREATE TABLE stay AS
  SELECT who, r ->> '$.period.start' AS admitted, r ->> '$.period.end' AS discharged
  FROM resource
  WHERE kind = 'Encounter' AND r ->> '$.class.code' IN ('IMP', 'ACUTE', 'NONAC')
    AND r ->> 'status' <> 'cancelled' AND substr(admitted, 1, 10) <= (SELECT day FROM today);

CREATE TABLE contact AS
  SELECT who, coalesce(substr(ended, 1, 10), began) AS day FROM (
    SELECT who, r ->> '$.period.end' AS ended, substr(coalesce(r ->> '$.period.start',
      r ->> 'effectiveDateTime', r ->> 'authoredOn', r ->> 'occurrenceDateTime',
      r ->> 'performedDateTime', r ->> '$.performedPeriod.start', r ->> 'recordedDate'), 1, 10) AS began
    FROM resource
    WHERE kind IN ('Encounter', 'Observation', 'DiagnosticReport', 'MedicationRequest',
        'MedicationAdministration', 'Immunization', 'Procedure', 'AllergyIntolerance')
      AND coalesce(r ->> 'status', '') NOT IN ('cancelled', 'entered-in-error')
      AND r ->> 'intent' IS NOT 'proposal' AND r ->> 'doNotPerform' IS NULL
  ) WHERE began <= (SELECT day FROM today)
  UNION SELECT who, day FROM diagnosis
  UNION SELECT who, died FROM person WHERE died <= (SELECT day FROM today);
`

/** Whole years on a day, or at death. */
const years = (day) => {
  const at = `min(${day}, coalesce(died, '9999'))`
  return `(strftime('%Y', ${at}) - strftime('%Y', born) - (substr(${at}, 6) < substr(born, 6)))`
}
const band = (day) =>
  `iif(${years(day)} >= 90, '90+', format('%d..%d', ${years(day)} / 5 * 5, ${years(day)} / 5 * 5 + 4))`
const between = (from, to) =>
  `CAST(julianday(substr(${to}, 1, 10)) - julianday(substr(${from}, 1, 10)) AS INTEGER)`

const QUERIES = {
  metformin: `
    WITH result AS (
      SELECT who, r ->> '$.valueQuantity.comparator' AS comparator,
        CASE r ->> '$.valueQuantity.code'
          WHEN '%' THEN r ->> '$.valueQuantity.value'
          WHEN 'mmol/mol' THEN 0.09148 * (r ->> '$.valueQuantity.value') + 2.152 END AS percent,
        row_number() OVER (PARTITION BY who ORDER BY unixepoch(r ->> 'effectiveDateTime') DESC) AS age
      FROM resource
      WHERE kind = 'Observation' AND r ->> '$.code.coding[0].code' IN ('4548-4', '59261-8')
        AND r ->> 'status' <> 'entered-in-error'
    ), treated AS (
      SELECT p.who FROM resource p
      LEFT JOIN resource m ON m.kind = 'Medication' AND m.who = p.who
        AND 'Medication/' || (m.r ->> 'id') = p.r ->> '$.medicationReference.reference'
      WHERE p.kind = 'MedicationRequest' AND p.r ->> 'status' = 'active'
        AND p.r ->> 'intent' = 'order' AND p.r ->> 'doNotPerform' IS NULL
        AND coalesce(p.r ->> '$.dosageInstruction[0].timing.repeat.boundsPeriod.end', '9999')
          >= (SELECT day FROM today)
        AND coalesce(m.r ->> '$.code.coding[0].code', p.r ->> '$.medicationCodeableConcept.coding[0].code')
          IN ('6809', '861007', '861010', '861004', '860975')
    )
    SELECT person.who, ${band('day')}, sex,
      iif(percent IS NULL OR comparator IS NOT NULL, '', format('%.1f', max(4, min(15, percent))))
    FROM person, today LEFT JOIN result ON result.who = person.who AND age = 1
    WHERE died IS NULL AND ${years('day')} >= 18
      AND person.who IN (SELECT who FROM diabetes) AND person.who IN treated`,

  readmission: `
    WITH first AS (
      SELECT *, row_number() OVER (PARTITION BY who ORDER BY unixepoch(admitted), discharged DESC) AS place
      FROM stay
    )
    SELECT who, ${band('substr(admitted, 1, 10)')}, sex, iif(EXISTS (
      SELECT 1 FROM stay again
      WHERE again.who = first.who AND unixepoch(again.admitted) > unixepoch(first.admitted)
        AND unixepoch(again.admitted) >= unixepoch(first.discharged)
        AND ${between('first.discharged', 'again.admitted')} <= 30), 'yes', 'no')
    FROM first JOIN person USING (who)
    WHERE place = 1 AND discharged IS NOT NULL AND ${years('substr(admitted, 1, 10)')} >= 18
      AND (died IS NULL OR died > substr(discharged, 1, 10) OR died > (SELECT day FROM today))`,

  stroke: `
    WITH entry AS (SELECT who, min(day) AS onset FROM diabetes GROUP BY who), followed AS (
      SELECT *,
        (SELECT ${between('onset', 'min(day)')} FROM stroke WHERE stroke.who = entry.who) AS event,
        (SELECT ${between('onset', 'max(day)')} FROM contact WHERE contact.who = entry.who) AS seen,
        min(3660, ${between('onset', "min(coalesce(died, '9999'), (SELECT day FROM today))")}) AS horizon
      FROM entry JOIN person USING (who)
    )
    SELECT who, ${band('onset')}, sex, iif(event <= horizon,
      format('%d', (event + 29) / 30 * 30), format('%d+', max(0, min(seen, horizon)) / 30 * 30))
    FROM followed WHERE coalesce(event, 1) > 0 AND ${years('onset')} >= 0`,
}

/** `files` maps a name to a bundle's text. For each study, the row of each name in its cohort. */
export function sqlRows(files, today) {
  const database = new DatabaseSync(':memory:')
  database.exec('CREATE TABLE file (name, body); CREATE TABLE today (day)')
  database.prepare('INSERT INTO today VALUES (?)').run(today)
  const insert = database.prepare('INSERT INTO file VALUES (?, ?)')
  for (const [name, body] of files) insert.run(name, body)
  database.exec(TABLES)
  const studies = Object.entries(QUERIES).map(([study, query]) => {
    const statement = database.prepare(query)
    statement.setReturnArrays(true)
    return [study, Object.fromEntries(statement.all().map(([who, ...row]) => [who, row]))]
  })
  database.close()
  return Object.fromEntries(studies)
}
