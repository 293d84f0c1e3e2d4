import { ClassJudge } from '../privacy-models/class-test.ts'
import type { TreeColumn } from '../coding.ts'
import { JointRows } from './joint-rows.ts'
import { JointTree } from './joint-tree.ts'
import type { JointPart } from './joint-tree.ts'
import { suppressionRows } from '../lattice-node.ts'
import type { Prepared } from '../prepare.ts'
import { withoutClasses } from '../recoding.ts'
import type { Recoding } from '../recoding.ts'
import { refuse } from '../refuse.ts'
import { allRows, beginsBy, sortRowsBy } from '../row-order.ts'

/** Joint Mondrian over a table that one party has as a whole: what institutions get together when none of them vetoes. Their counts are then zero or at least the floor, and so are the totals. */
export function jointMondrian(prepared: Prepared, siteFloor: number): Recoding {
  const columns = treeColumns(prepared)
  const rows = new JointRows(columns, prepared.rowCount, 1)
  const tree = new JointTree(columns.map(({ hierarchy }) => hierarchy), Math.max(prepared.definition.policy.k, siteFloor))
  while (!tree.isGrown) rows.follow(tree.decide(rows.count(tree.questions, (cells) => new Uint32Array(cells))))
  return jointRecoding(prepared, tree.finished, rows.classes())
}

export function treeColumns({ quasi }: Prepared): readonly TreeColumn[] {
  return quasi.map((column) => (column.coding === 'tree' ? column : refuse('ANONYMIZATION_HIERARCHY_ABSENT', { column: column.name, rule: 'joint releases recode along hierarchies' })))
}

/** The classes of a grown tree, without those that break the policy, as far as rows may be suppressed. */
export function jointRecoding(prepared: Prepared, parts: readonly JointPart[], classOf: Int32Array): Recoding {
  const { definition: { policy }, payload, rowCount } = prepared
  const columns = treeColumns(prepared)
  const order = sortRowsBy(allRows(rowCount), classOf, parts.length)
  const starts = beginsBy(order, classOf, parts.length)
  const broken = new Uint8Array(parts.length)
  new ClassJudge(policy, payload).strikeBroken({ order, starts }, broken, (part) => {
    broken[part] = 1
    return true
  })
  const per = (read: (column: TreeColumn, level: number, node: number) => number): Int32Array[] => columns.map((column, q) => Int32Array.from(parts, ({ level, node }) => read(column, level[q]!, node[q]!)))
  const recoding = withoutClasses({ order, starts, low: per(({ hierarchy }, level, node) => hierarchy.levels[level]!.low[node]!), high: per(({ hierarchy }, level, node) => hierarchy.levels[level]!.high[node]!), level: per((_, level) => level) }, broken)
  const [limit, suppressed] = [suppressionRows(policy.suppressionLimit, rowCount), recoding.suppressed.length]
  if (suppressed > limit || suppressed === rowCount) refuse('ANONYMIZATION_UNSATISFIABLE', { rule: 'policy', suppressible: limit, suppressed })
  return recoding
}
