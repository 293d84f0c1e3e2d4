import type * as en from '../../add-ons/trials.ts'

export const text: typeof en.text = {
  title: 'Ensayos',
  lead: 'Un ensayo clínico es un estudio que prueba un tratamiento. Usted decide si participa.',
  none: 'No tiene ensayos ni invitaciones',
  noneHint: 'Si su hospital le invita a un ensayo, lo verá aquí.',
  unread: (places) => `No pudimos consultar los ensayos en ${places}.`,
  runBy: (sponsor, site) => `A cargo de ${sponsor}, en ${site}.`,
  states: {
    invited: 'Tiene una invitación',
    enrolled: 'Está participando',
    'consent-due': 'El plan cambió',
    withdrawn: 'Ya no participa',
  },
  ended: 'El ensayo terminó',
  paused: 'El equipo no puede anotar nada nuevo sobre usted hasta que acepte.',
  waiting: 'Ahora no podemos obtener el plan más reciente. Inténtelo más tarde.',
  plan: 'Más sobre el plan',
  tested: 'Qué se prueba',
  who: 'Quién puede participar',
  measured: 'Qué se mide',
  data: (sponsor) =>
    `${sponsor} recibe lo que el equipo anota para este ensayo, con un número en lugar del nombre de usted.`,
  choice: 'Puede decir que no, o salir cuando quiera. Su atención médica no cambia.',
  understood: 'Leí el plan y el equipo respondió mis preguntas',
  tickFirst: 'Primero marque la casilla. Si tiene dudas, pregunte al equipo de su hospital.',
  join: 'Aceptar y participar',
  agreeAgain: 'Aceptar el nuevo plan',
  decline: 'Decir que no',
  leave: 'Salir del ensayo',
  leaveTitle: '¿Salir de este ensayo?',
  leaveHint:
    'El equipo no anotará nada más, pero conserva lo que ya tiene. Usted no podrá volver a entrar. Hable con el equipo antes de dejar un medicamento.',
  stay: 'Seguir en el ensayo',
  agreed: 'Usted aceptó. Su respuesta se guardó.',
  declined: 'Usted dijo que no. No participará.',
  left: 'Usted salió del ensayo.',
  outdated: 'El ensayo cambió desde que abrió esta página. Léalo de nuevo.',
}

const RANKS: Readonly<Record<string, string>> = {
  primary: 'principal',
  secondary: 'secundario',
  other: 'otro',
}
const orNone = (words: string | undefined): string => words ?? 'ninguno'

export const staff: typeof en.staff = {
  title: 'Ensayos',
  lead: 'Los ensayos que su institución promueve o de los que es centro.',
  none: 'Todavía no hay ensayos',
  noneHint: 'Registre uno con el comando “stele trial register”.',
  noneAtSite: 'Un ensayo aparece aquí cuando su promotor incluye a su institución como centro.',
  about: 'Sobre este ensayo',
  noProtocol: 'El promotor no ha enviado el protocolo',
  open: 'Abierto',
  locked: 'Cerrado',
  sponsor: 'Promotor',
  sites: 'Centros',
  registered: 'Registro',
  version: 'Versión del protocolo',
  enrolled: 'Incluidos',
  enrolledCount: (all, left) => `${all}; retirados: ${left}`,
  entries: 'Entradas',
  entryCount: (count, days) => `${count}, cada una con un plazo de ${days} días desde su visita`,
  notLocked: 'El informe de integridad estará disponible cuando el promotor cierre los datos.',
  checking: 'Comprobando cada entrada con el registro…',
  silent: (places) => `Sin respuesta de ${places}. Sus entradas constan como ausentes.`,
  entryFindings: 'Entradas tardías, editadas, ausentes o alteradas',
  amendments: 'Desenlaces cambiados tras la primera inclusión',
  amendment: (version, day, enrolled) => `Versión ${version}, ${day}; incluidos: ${enrolled}`,
  results: 'Desenlaces comunicados que difieren',
  comparedWith: (version, times) =>
    `Comparados con la versión ${version}, la última antes de la inclusión.` +
    (times > 1 ? ` Los resultados se registraron ${times} veces; estos son los últimos.` : ''),
  noResults: 'El promotor aún no ha comunicado resultados.',
  nothing: 'No se encontró nada.',
  withheld: 'El promotor no presentó un documento que coincida con el registro.',
  findings: {
    late: 'Tardía',
    early: 'Antes de la visita',
    edited: 'Editada',
    missing: 'Ausente',
    mismatch: 'Alterada',
  },
  entry: ({ participant, form }) =>
    `Participante ${participant}${form === null ? '' : `, ${form}`}`,
  entryDetail: ({ visitMs, committedMs, revision, fields, reason }, site, when) =>
    [
      `${site}.`,
      visitMs === undefined ? `Revisión ${revision}.` : `Visita: ${when(visitMs)}.`,
      `Registrada: ${when(committedMs)}.`,
      fields && `Cambios: ${fields.join(', ')}.`,
      reason && `Motivo: ${reason}`,
    ]
      .filter(Boolean)
      .join(' '),
  changes: {
    added: 'Añadido',
    dropped: 'Eliminado',
    promoted: 'Ascendido',
    demoted: 'Rebajado',
    'time-frame': 'Plazo',
    redefined: 'Redefinido',
  },
  changeDetail({ kind, before, after }) {
    if (before === undefined || after === undefined) {
      const { rank, timeFrame } = (before ?? after)!
      return `Rango: ${RANKS[rank]}. Plazo: ${orNone(timeFrame)}.`
    }
    const [was, now] = [before, after].map(({ rank, timeFrame, description }) =>
      kind === 'time-frame' ? timeFrame : kind === 'redefined' ? description : RANKS[rank],
    )
    return `Antes: ${orNone(was)}. Ahora: ${orNone(now)}.`
  },
}
