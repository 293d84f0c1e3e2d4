import type * as en from '../common.ts'

/** Dates and numbers follow the browser's region, also where the browser is not in Spanish. */
function localeOf(tags: readonly string[]): string {
  const tag = tags.find((each) => each.startsWith('es-')) ?? tags[0] ?? ''
  return `es${/-(?:[A-Z]{2}|\d{3})\b/.exec(tag)?.[0] ?? ''}`
}

export const LOCALE = localeOf(navigator.languages)
export const DECIMAL_SIGN = (0.5).toLocaleString(LOCALE).charAt(1)

export const counted = (n: number, one: string, many = `${one}s`): string =>
  `${n} ${Math.abs(n) === 1 ? one : many}`

export const text: typeof en.text = {
  product: 'Stele',
  device: 'el portal',
  development: 'Red de prueba. No use datos reales.',
  offline: 'No tiene conexión. Lo que ve puede no estar al día.',
  networkDown:
    'La red de los hospitales no funciona. Ahora no se pueden abrir ni cambiar los registros. Si es urgente, llame al hospital.',
  staffSignIn: 'Personal: entre para ver lo que aún puede hacer.',
  skip: 'Ir al contenido',
  menu: 'Principal',
  more: 'Más',
  lock: 'Bloquear',
  guide: 'Guía de esta pantalla (en inglés)',
  back: 'Volver',
  cancel: 'Cancelar',
  close: 'Cerrar',
  retry: 'Reintentar',
  loading: 'Cargando…',
  saving: 'Guardando…',
  details: 'Detalles',
  errorCode: (code) => `Si pide ayuda, dé este código: ${code}`,
  otherInstitution: 'Otra institución',
  today: 'Hoy',
  yesterday: 'Ayer',
  asTable: 'Ver como tabla',
  when: 'Cuándo',
  problems: {
    offline: 'No tiene conexión. Conéctese a internet e inténtelo de nuevo.',
    unreachable: 'El servicio no responde. Revise su conexión e inténtelo de nuevo.',
    networkDown: 'La red de los hospitales no funciona, así que ahora no se puede hacer esto.',
    outageRefused:
      'Ya no se puede leer más de este modo. Abra de nuevo el expediente o avise a su hospital.',
    noAnswer: 'El servicio no respondió a tiempo. Inténtelo de nuevo.',
    unknownOutcome: 'No pudimos confirmarlo. Revise si se hizo y, si no, inténtelo de nuevo.',
    denied: 'No tiene permiso para hacer esto.',
    unauthenticated:
      'No pudimos confirmar quién es usted. Revise la fecha y la hora de este dispositivo. Si están bien, llame ahora a su hospital.',
    memberLeft:
      'Ese hospital dejó la red. Vuelva a cargar esta página para ver quién guarda ahora sus registros.',
    shutOut:
      'Su cuenta pasó a otro dispositivo o se bloqueó. Si no fue usted, llame ahora a su hospital.',
    busy: 'Hubo demasiados intentos. Espere un minuto e inténtelo de nuevo.',
    handedOver:
      'Este hospital está pasando su cuenta a otro, así que ahora no se puede hacer esto aquí. Guarde el código de recuperación que tenía. Servirá allí.',
    other: 'Algo salió mal. Inténtelo de nuevo y, si sigue pasando, avise a su hospital.',
  },
}

const ROLES: Readonly<Record<string, string>> = {
  patient: 'Paciente',
  physician: 'Profesional de medicina',
  nurse: 'Profesional de enfermería',
  pharmacist: 'Profesional de farmacia',
  clerk: 'Auxiliar de oficina',
  researcher: 'Profesional de investigación',
  therapist: 'Terapeuta',
  midwife: 'Profesional de partería',
  dentist: 'Dentista',
  technician: 'Personal técnico',
  paramedic: 'Personal paramédico',
  'public-health-officer': 'Responsable de salud pública',
  'privacy-officer': 'Responsable de privacidad',
  auditor: 'Responsable de privacidad',
  administrator: 'Responsable de administración',
  payer: 'Personal del seguro',
  'care-coordinator': 'Responsable de coordinar la atención',
}

export const roleName: typeof en.roleName = (role) => ROLES[role.replaceAll(' ', '-')] ?? role
