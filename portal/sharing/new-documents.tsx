/** Tells the patient of new documents that a sharing leaves out, and lets her include each. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Sharing, SharingGroup } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/chart/left-out.ts'
import { Button } from '../ui/button.tsx'
import { joinWords } from '../ui/format.ts'
import { useLoad, type Load } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { savingOf, startWith } from './draft.ts'
import { EverywhereStatus, useEverywhere } from './everywhere.tsx'
import type { Found } from './find-documents.ts'
import { namedGroup, type Named } from './names.ts'
import { usePlaces, useSharer } from './sharer.ts'

/** Nothing settles the notice of a document that she leaves closed, so it leaves Home by itself. */
const ON_HOME_MS = 30 * 86_400_000
const DOCUMENTS_SHOWN = 3

/** Finds nothing, and asks nothing, for a representative who may not see every record. */
export function useNewDocuments(
  sharing: Sharing | undefined,
  withinMs = Infinity,
): Load<Found | undefined> {
  const network = useNetwork()
  const session = useSession()
  const sharer = useSharer()
  const { ward } = session
  return useLoad(async () => {
    if (ward && (ward.level !== 'V' || ward.isRestricted)) return undefined
    const isForCare = ({ terms }: SharingGroup): boolean =>
      terms.some(({ choices }) => choices?.purpose === 'TREAT')
    if (!sharing?.groups.some(isForCare) || sharer.relations.length === 0) return undefined
    const { findDocuments } = await import('./find-documents.ts')
    const sinceMs = Math.max(0, sharer.client.nowMs() - withinMs)
    return findDocuments({ network, session, sharer }, sharing, sinceMs)
  }, [sharer, sharing])
}

interface Props {
  readonly found: Load<Found | undefined>
  readonly onChange: () => void
}

/** Says so if the check has failed, because silence would mean that nothing is left out. */
export function Unchecked({ found }: Pick<Props, 'found'>): JSX.Element | null {
  const places = usePlaces()
  const unchecked = found.value?.unchecked ?? []
  if (found.error === undefined && unchecked.length === 0) return null
  return (
    <Note tone="warning">
      <p>
        {found.error === undefined
          ? text.arrived.uncheckedAt(places(unchecked))
          : text.arrived.failed}
      </p>
      <Button onClick={found.reload}>{text.checkAgain}</Button>
    </Note>
  )
}

/** The card on Home, for all sharings. The documents are sensitive, so their names need a tap. */
export function NewDocumentsCard({ load }: { readonly load: Load<Sharing> }): JSX.Element {
  const found = useNewDocuments(load.value, ON_HOME_MS)
  const including = useIncluding(load.reload)
  const network = useNetwork()
  const [isOpen, setOpen] = useState(false)
  const { documents = [], sharing } = found.value ?? {}
  const groups = [...new Set(documents.map(({ group }) => group))]
  return (
    <>
      {including.status}
      {groups.length > 0 && (
        <Card title={text.arrived.title} tone="warning">
          {groups.map((group) => (
            <div key={group.key} class="stack tight">
              <Documents
                named={namedGroup(group, sharing!, network)}
                documents={documents.filter((each) => each.group === group)}
                including={including}
                hidesNames={!isOpen}
              />
            </div>
          ))}
          <Button icon={isOpen ? 'lock' : 'eye'} onClick={() => setOpen(!isOpen)}>
            {isOpen ? text.arrived.hide : text.arrived.show}
          </Button>
        </Card>
      )}
      <Unchecked found={found} />
    </>
  )
}

/** The note on the card of one sharing. */
export function NewDocumentsNote(
  props: Props & { readonly group: SharingGroup; readonly named: Named },
): JSX.Element {
  const { found, group, named, onChange } = props
  const including = useIncluding(onChange)
  const documents = found.value?.documents.filter((each) => each.group.key === group.key) ?? []
  return (
    <>
      {including.status}
      {documents.length > 0 && (
        <Note tone="warning">
          <Documents named={named} documents={documents} including={including} />
        </Note>
      )}
    </>
  )
}

type Titled = Found['documents'][number]

interface Including {
  readonly isPending: boolean
  readonly status: JSX.Element | false
  include(document: Titled, name: string): Promise<void>
}

function useIncluding(onChange: () => void): Including {
  const session = useSession()
  const { institution } = useNetwork()
  const sharer = useSharer()
  const saving = useEverywhere()
  const [done, setDone] = useState('')
  return {
    isPending: saving.change.isPending,
    status: saving.change.state !== 'idle' && (
      <EverywhereStatus of={saving}>{done}</EverywhereStatus>
    ),
    async include(document, name) {
      setDone(text.arrived.done(name, document.title))
      await saving.run(async () => {
        const { includeDocument } = await import('./find-documents.ts')
        return includeDocument(sharer, document, { ...savingOf(session), institution })
      })
      onChange()
    },
  }
}

function Documents(props: {
  readonly named: Named
  readonly documents: readonly Titled[]
  readonly including: Including
  readonly hidesNames?: boolean
}): JSX.Element {
  const { named, documents, including } = props
  const [showsAll, setShowsAll] = useState(false)
  const shown = showsAll ? documents : documents.slice(0, DOCUMENTS_SHOWN)
  const heading = <p class="row-title">{text.arrived.cannotSee(named.name, documents.length)}</p>
  if (props.hidesNames) return heading
  return (
    <>
      {heading}
      <p>{text.arrived.why}</p>
      {shown.map((document) => (
        <div key={document.records[0]} class="stack tight">
          <Offer named={named} document={document} including={including} />
        </div>
      ))}
      {shown.length < documents.length && (
        <Button onClick={() => setShowsAll(true)}>{text.showAll(documents.length)}</Button>
      )}
    </>
  )
}

/** Offers one step if that opens the document alone, and otherwise the full review. */
function Offer(props: {
  readonly named: Named
  readonly document: Titled
  readonly including: Including
}): JSX.Element {
  const { named, document, including } = props
  const { title, obstacle, alsoOpens, group } = document
  if (obstacle === 'refused' || document.isOrphan)
    return <p>{text.obstacles[document.isOrphan ? 'orphan' : 'refused'](title)}</p>
  const heading = (
    <p>
      <b>
        <bdi>{title}</bdi>
      </b>
    </p>
  )
  if (document.opensAlone) {
    return (
      <>
        {heading}
        <div class="actions">
          <Button
            busy={including.isPending}
            label={`${text.arrived.include}: ${title}, ${named.name}`}
            onClick={() => including.include(document, named.name)}
          >
            {text.arrived.include}
          </Button>
        </div>
      </>
    )
  }
  return (
    <>
      {heading}
      <p>
        {alsoOpens.length > 0
          ? text.arrived.onlyWith(joinWords(alsoOpens))
          : text.arrived.needsReview}
      </p>
      <div class="actions">
        <Button
          to="/sharing/new"
          label={`${text.arrived.review}: ${title}, ${named.name}`}
          onClick={() => startWith({ grantee: group.grantee!, ...named })}
        >
          {text.arrived.review}
        </Button>
      </div>
    </>
  )
}
