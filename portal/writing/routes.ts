/** Adding documents, and reports of wrong records. The gateway decides who may do what. */
import { isPatient, type Route } from '../app/router.ts'
import { text } from '../text/writing-menu.ts'
import { isOffice, readsReports, writesNotes } from './roles.ts'

export const routes: readonly Route[] = [
  {
    path: '/upload',
    isFor: isPatient,
    menu: { label: text.addDocument, icon: 'upload', order: 64 },
    guide: 'docs/patients/add-and-correct.md',
    load: () => import('./upload.tsx'),
  },
  {
    path: '/corrections',
    isFor: isPatient,
    menu: { label: text.corrections, icon: 'inbox', order: 66 },
    guide: 'docs/patients/add-and-correct.md',
    load: () => import('./own-reports.tsx'),
  },
  {
    path: '/write',
    isFor: (session) => writesNotes(session) || isOffice(session),
    menu: { label: text.addDocument, icon: 'plus', order: 246 },
    guide: 'docs/staff/documents.md',
    load: () => import('./write.tsx'),
  },
  {
    path: '/reports',
    isFor: readsReports,
    menu: { label: text.corrections, icon: 'alert', order: 247 },
    guide: 'docs/staff/documents.md#answer-a-report',
    load: () => import('./received.tsx'),
  },
]
