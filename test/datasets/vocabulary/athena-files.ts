// Writes a made-up vocabulary as Athena does: separated by tabs, and without quoting.
const table = (headings, rows) =>
  [headings.split(' '), ...rows].map((row) => `${row.join('\t')}\n`).join('')

const VALIDITY = 'valid_start_date valid_end_date invalid_reason'
const CLASSES = 'concept_class_id standard_concept'

export const mappedTo = (source, target) => [source, target, 'Maps to', '']

const conceptTable = (concepts) =>
  table(
    `concept_id concept_name domain_id vocabulary_id ${CLASSES} concept_code ${VALIDITY}`,
    concepts.map(({ id, domain, vocabulary, code }) => [
      id,
      '"Made up, 5',
      domain,
      vocabulary,
      'Class',
      '',
      code,
      19700101,
      20991231,
      '',
    ]),
  )

/** The text of each file by its name. */
export const athenaFiles = ({ concepts, ancestors, relationships }) => ({
  'CONCEPT.csv': conceptTable(concepts.filter(({ vocabulary }) => vocabulary !== 'CPT4')),
  'CONCEPT_CPT4.csv': conceptTable(concepts.filter(({ vocabulary }) => vocabulary === 'CPT4')),
  'CONCEPT_ANCESTOR.csv': table(
    'ancestor_concept_id descendant_concept_id min_levels_of_separation max_levels_of_separation',
    ancestors.map((pair) => [...pair, 1, 1]),
  ),
  'CONCEPT_RELATIONSHIP.csv': table(
    `concept_id_1 concept_id_2 relationship_id ${VALIDITY}`,
    relationships.map(([from, to, name, invalid]) => [from, to, name, 19700101, 20991231, invalid]),
  ),
})
