/** Codes of the anonymization kernel. It runs off the path of blocks (DESIGN §5.10), so it throws; `details` name row, column and rule, never the content of a cell. */
export const ANONYMIZATION_ERRORS = {
  ANONYMIZATION_TABLE_EMPTY: 'the table has no rows or no columns; check that the file was read with the right separator',
  ANONYMIZATION_COLUMN_MISSING: 'the definition or policy names a column that is missing or has the wrong role; correct the name or the role',
  ANONYMIZATION_COLUMN_DUPLICATE: 'a column name occurs twice; rename one',
  ANONYMIZATION_COLUMN_UNDEFINED: 'a column of the table has no role; give it one, so that nothing is published by accident',
  ANONYMIZATION_ROW_RAGGED: 'a row has more or fewer cells than there are columns; correct that row',
  ANONYMIZATION_LIMIT: 'the table exceeds a limit on columns, rows, cell length or distinct values; the details say which',
  ANONYMIZATION_ROLE_UNKNOWN: 'a role is unknown; use identifier, quasi-identifier, sensitive or insensitive',
  ANONYMIZATION_TYPE_UNKNOWN: 'a type is unknown; use categorical, integer, decimal or date',
  ANONYMIZATION_CELL_MISSING: 'a cell is empty or marked as missing; fill it in, drop incomplete rows (`--missing drop-row`), or release them with their gaps (`--missing keep`)',
  ANONYMIZATION_CELL_TYPE: 'a cell does not have the type of its column (mixed types); correct the cell or declare the column categorical',
  ANONYMIZATION_PERSON_DUPLICATE: 'two rows are about the same person, so a class of k rows could contain fewer than k people; merge them first',
  ANONYMIZATION_HIERARCHY_MALFORMED: 'a hierarchy has lines of different length, a duplicate leaf, or no levels; the details give the line and rule',
  ANONYMIZATION_HIERARCHY_NOT_TREE: 'a label of a hierarchy has two different parents, or there is more than one root; correct the line named',
  ANONYMIZATION_HIERARCHY_UNCOVERED: 'a cell has a value that is not in its hierarchy; add the value to the hierarchy',
  ANONYMIZATION_HIERARCHY_ABSENT: 'the algorithm or the policy needs a hierarchy for this column; supply one or choose strict Mondrian',
  ANONYMIZATION_POLICY_INVALID: 'a bound of the policy is out of range, malformed or contradicts another; the details name the rule',
  ANONYMIZATION_K_ABOVE_PEOPLE: 'k is larger than the number of different people; use a smaller k, or correct the column that names the person with --person or --no-person',
  ANONYMIZATION_K_ABOVE_ROWS: 'k is larger than the number of rows; use a smaller k or more rows',
  ANONYMIZATION_UNSATISFIABLE: 'even this algorithm\'s coarsest generalisation does not satisfy the policy; relax the bound in the details, or allow suppression',
  ANONYMIZATION_LIMIT_UNMET: 'more rows break the policy within the limits on generalisation than may be suppressed; the details give the limited columns and both counts. Relax a limit or the policy, or allow more suppression (`--suppression`)',
  ANONYMIZATION_ALGORITHM_UNKNOWN: 'this version does not support the algorithm, its mode or its metric',
  ANONYMIZATION_SUBSET_INVALID: 'delta-presence needs one flag per row that marks the research subset, with at least one row in it',
  ANONYMIZATION_JOINT_CONTRADICTORY: 'totals of a joint release contradict each other: a contributor counted wrongly, or its mask did not cancel; start a new session',
  ANONYMIZATION_QUERY_INVALID: 'the query names a column, value, level or period that the data set does not have, or asks for too many cells; the details give the rule and column',
  ANONYMIZATION_RELEASE_MALFORMED: 'the input is not a release of this definition: its columns, lengths or codes do not match',
} as const

export type AnonymizationErrorCode = keyof typeof ANONYMIZATION_ERRORS

/** What a check finds wrong with a release. Findings are returned, not thrown: whoever checks wants all of them. */
export const RELEASE_FINDINGS = {
  RELEASE_SHAPE: 'columns, roles or lengths do not match the definition, or an identifier column is included',
  RELEASE_VALUE: 'a generalised value is invalid for its column: outside its hierarchy, not a range, or out of order',
  RELEASE_ORDER: 'classes or rows are not in canonical order, or two classes have equal values; rows were moved after the computation',
  RELEASE_K: 'a class is smaller than k',
  RELEASE_K_MAP: 'a class matches fewer rows of the whole table than the policy requires (k-map)',
  RELEASE_PRESENCE: 'the share of the subset in a class is out of the bounds of δ-presence',
  RELEASE_MODEL: 'a class violates the policy\'s l-diversity, t-closeness or β-likeness',
  RELEASE_SUPPRESSION: 'more rows are suppressed than the policy allows',
  RELEASE_LIMIT: 'a value is more general than its column\'s highest level or widest range allows',
  RELEASE_COUNT: 'the number of rows differs from the commitment, or the original\'s counts contradict the release',
  RELEASE_METRICS: 'the stated loss, class counts or risk differ from those computed from the release',
  RELEASE_RISK: 'a risk is above the bound of the policy',
  RELEASE_STATISTICS: 'a published sum is inconsistent with the rows or ranges of its class',
  RELEASE_HASH: 'the release differs from the one that was attested',
} as const

export type ReleaseFindingCode = keyof typeof RELEASE_FINDINGS
