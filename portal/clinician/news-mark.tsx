/** The mark beside a patient whose chart has news for this reader. */
import type { JSX } from 'preact'
import type { NewsStatus } from 'stele/portal'
import { text } from '../text/staff/news.ts'
import { Badge } from '../ui/page.tsx'

export function NewsMark(props: { readonly status: NewsStatus | undefined }): JSX.Element | null {
  if (props.status === 'news') return <Badge tone="info">{text.mark}</Badge>
  return props.status === 'delayed' ? <Badge tone="warning">{text.markDelayed}</Badge> : null
}
