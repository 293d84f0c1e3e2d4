// Cohort counts and a table's findings, on the network of studies.long.test.ts after its demo.
import { join } from 'node:path'
import * as api from '../../main/sdk/portal.ts'
import { toHex } from '../../primitives/bytes.ts'

const LONG = { timeout: 600_000 }
const FILE = join(import.meta.dirname, '../../examples/study/blood-sugar.yaml')
const HIV = 'http://snomed.info/sct|86406008'

export async function countSteps(t, { net, scene, at, researcher, step, table }) {
  const count = (changes, client = researcher, member = 4) =>
    api.countCohort(client, at(member), { text: JSON.stringify({ ...table, ...changes }) })
  const countsLeft = ({ sites }) => sites.map((site) => site.countsLeft)

  await t.test('a cohort is counted without an approval, and a repeat is free', LONG, async (t) => {
    const first = await scene.stele.json('study', 'count', FILE, '--as', 'lindqvist')
    t.match(first, { margin: 11, hiddenBelow: 12, sites: [{ name: 'City Hospital' }] })
    t.strictSame(
      first.steps.map((each) => each.step),
      ['cohort.age', 'cohort.has.0'],
    )
    t.strictSame(countsLeft(first), [19, 19, 19])
    const again = await count({ name: 'renamed' })
    // At midnight it becomes a new question.
    if (again.day === first.day) t.strictSame(again, first)
  })

  await t.test(
    'a site counts consenting patients by the step that removes them',
    LONG,
    async (t) => {
      // At this epsilon, the noise adds up to more than 1 once in ten million runs.
      await net.restartGateway(1, {
        cohortCounts: { epsilon: 10, memberBudget: 15, totalBudget: 20 },
      })
      const cohort = { ...table.cohort, sex: 'female' }
      const text = JSON.stringify({ ...table, sites: [1], cohort })
      const requester = toHex(researcher.signer().id)
      const { value } = await step(net.institution(4).client, 1, 'count', { requester, text })
      // Of nine, one woman has withdrawn. Four are men, and one woman has no diabetes.
      const errors = [0, 4, 1, 3].map((exact, at) => Math.abs(value.cells[at] - exact))
      t.ok(
        errors.reduce((sum, error) => sum + error) <= 1 && value.cells.length === 4,
        `${value.cells}`,
      )
      await t.rejects(count({ sites: [1], cohort: { ageMin: 40 } }), {
        code: 'STUDY_BUDGET_SPENT',
        message: /at City Hospital, your institution's privacy budget/,
      })
    },
  )

  await t.test('a site checks who asks for a count, and about what', LONG, async (t) => {
    const { client: physician } = await net.person('rao')
    await t.rejects(count({}, physician, 2), { code: 'GATEWAY_FORBIDDEN' })
    const ask = (member, who, changes) =>
      step(net.institution(member).client, 2, 'count', {
        requester: toHex(who.signer().id),
        text: JSON.stringify({ ...table, ...changes }),
      })
    await t.rejects(ask(2, physician), { code: 'STUDY_DENIED' })
    await t.rejects(
      ask(3, researcher),
      { code: 'STUDY_DENIED' },
      "another institution's researcher",
    )
    const cohort = { has: [{ codes: [HIV] }] }
    await t.rejects(ask(4, researcher, { cohort }), { message: /is a sensitive code/ })
    await t.rejects(ask(4, researcher, { cohort, privacy: { confidentiality: 'R' } }), {
      message: /a count needs privacy.confidentiality N/,
    })
  })

  await t.test('both tables of a study report the same noisy code matches', LONG, async (t) => {
    const fetch = async (number) => {
      const asked = { study: table.name, format: 'csv', table: number }
      const [, ...files] = await api.fetchStudy(researcher, at(4), asked)
      const [report, manifest] = files.map(({ bytes }) => Buffer.from(bytes).toString())
      return { report, findings: JSON.parse(manifest).findings }
    }
    const first = await fetch(1)
    const second = await fetch(2)
    t.strictSame(second.findings, first.findings, 'although a patient withdrew in between')
    t.strictSame(first.findings.warnings, [])
    t.equal(first.findings.matches.length, 2)
    t.ok(first.findings.matches.every(({ patients }) => patients >= table.privacy.k))
    t.match(first.report, /Code matches[^]*44054006[^]*Patients of several hospitals/)
  })
}
