/** Looks up the patient whom a link from the hospital's own system names, and opens the chart. */
import type { JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { findPatient, SteleError, type FoundPatient } from 'stele'
import { findReadablePatients, type ReadablePatients } from 'stele/portal'
import { href, navigate } from '../app/router.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { text } from '../text/staff/clinician.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Note, Page } from '../ui/page.tsx'
import { LINK_PATH, takeChartLink, type ArrivedLink } from './arrived-link.ts'
import { Found } from './found.tsx'
import { resetChart } from './open-chart.ts'
import { parseChartLink, type LinkedNumber } from './parse-link.ts'
import { explain } from './problems.ts'

/** After this, whoever unlocks the page may not be the one who opened the link. */
const LINK_WAITS_MS = 10 * 60_000

type Outcome = LinkedNumber | 'gone' | 'malformed'

function outcomeOf(link: ArrivedLink | undefined): Outcome {
  if (link === undefined || Date.now() - link.arrivedMs > LINK_WAITS_MS) return 'gone'
  return parseChartLink(link.fragment) ?? 'malformed'
}

export default function ChartLink(): JSX.Element {
  const [outcome, setOutcome] = useState<Outcome>()
  useLayoutEffect(() => {
    function follow(link: ArrivedLink | undefined): void {
      // Whatever becomes of the link, the chart before it must not pass for the linked one.
      resetChart()
      setOutcome(outcomeOf(link))
    }
    function followNext(): void {
      const link = takeChartLink()
      if (link) follow(link)
    }
    follow(takeChartLink())
    addEventListener('hashchange', followNext)
    return () => removeEventListener('hashchange', followNext)
  }, [])
  return (
    <Page title={text.link}>
      {typeof outcome === 'string' && (
        <div role="alert">
          <Note tone="warning">{text.linkProblems[outcome]}</Note>
        </div>
      )}
      {typeof outcome === 'object' && <Lookup linked={outcome} />}
      <div class="actions">
        <Button to="/patients">{text.patients}</Button>
        <Button to="/find">{text.find}</Button>
      </div>
    </Page>
  )
}

/** Lists each account by its hospital alone, for the clinician to choose from. */
function unnamedHits({ accounts, failed, unindexed }: FoundPatient): ReadablePatients {
  const hits = accounts.map((account) => ({
    name: '',
    birthDate: '',
    accounts: [{ ...account, number: '' }],
    hasNamesake: false,
  }))
  return {
    hits,
    failed,
    unindexed,
    hasMore: false,
    isFoundByNumber: true,
    nameOnlyHere: undefined,
    lookupError: undefined,
  }
}

/** The ledger has refused the lookup, which her own hospital's register does not need. */
const isLookupRefused = (error: unknown): boolean =>
  error instanceof SteleError && Object.hasOwn(text.lookupProblems, error.code)

function Lookup({ linked }: { readonly linked: LinkedNumber }): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const { number, system } = linked
  const identifier = `${system}|${number}`
  const query = { number: identifier, birthDates: [], isWholeName: false }
  const link = { number, isChecked: false }
  const lookup = useLoad(
    async (signal): Promise<ReadablePatients | undefined> => {
      const { client, member } = session.staff!
      const details = { ...session.details, reason: '' }
      const found = await findPatient(client, { identifier, details, survivors: true }).catch(
        (error: unknown) => (isLookupRefused(error) ? undefined : explain(error)),
      )
      if (found === undefined) {
        const input = { query, member, institution: network.institution, details }
        return findReadablePatients(client, input).catch(explain)
      }
      // A hospital that did not answer may have the patient who is meant, so she chooses.
      if (found.accounts.length === 0 || !found.complete) return unnamedHits(found)
      // Meanwhile she may have left, or another link may have come.
      if (signal.aborted || location.hash !== href(LINK_PATH)) return undefined
      const accounts = withPlaceNames(network, found.accounts)
      const target = { accounts, link }
      resetChart({ target, use: { purpose: 'TREAT', reason: '' }, state: 'linked' })
      navigate('/find/chart', { replace: true })
      return undefined
    },
    [linked],
  )
  return (
    <Loaded load={lookup} label={text.lookingFor(number)}>
      {(result) => result && <Found query={query} result={result} link={link} />}
    </Loaded>
  )
}
