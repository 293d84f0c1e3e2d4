/** Names the patient whose chart is open on each printed page. */
import { useSession } from '../app/session.ts'
import { usePageHeader } from '../chart/printing.ts'
import '../chart/language.ts'

export function useOwnPageHeader(): void {
  const { ward, name } = useSession()
  usePageHeader(ward?.name ?? name)
}
