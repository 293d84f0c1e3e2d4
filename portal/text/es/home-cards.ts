import type * as en from '../home-cards.ts'
import { counted } from './common.ts'

export const text: typeof en.text = {
  news: 'Nuevo desde su última visita',
  recentRecords: 'De las últimas dos semanas',
  nothingNew: 'No hay nada nuevo desde su última visita.',
  checkingNews: 'Buscando novedades…',
  newsUnchecked: 'No pudimos consultar todas las novedades. Mire también en Registros.',
  newsUnsaved: 'No pudimos anotar esta visita, así que esto puede volver a aparecer como nuevo.',
  unlistedNews: (n) =>
    n === 1
      ? 'Hay 1 nota del personal o borrador nuevo en Registros'
      : `Hay ${n} notas del personal o borradores nuevos en Registros`,
  changed: 'Algo acaba de llegar o de cambiar, así que esta página no está al día.',
  update: 'Ver lo más reciente',
  changesUnknown: 'Ahora no podemos buscar cambios, así que puede que esta página no esté al día.',
  criticalAdvice: (n) =>
    `Por favor, llame ahora al hospital por ${n === 1 ? 'este resultado' : 'estos resultados'}, salvo que ya hayan hablado con usted. Si no puede esperar, llame al número de emergencias local.`,
  moreNews: 'Llegó más. Lo encontrará en Registros.',
  showMore: (n) => `Ver ${n} más`,
  showMoreOf: (n, left) => `Ver ${n} más de ${left}`,
  isNew: 'Nuevo',
  appointment: 'Su próxima cita',
  appointments: 'Sus próximas citas',
  messages: 'Mensajes de su hospital',
  plansUnread: 'No pudimos consultar todas las citas y los mensajes.',
  hidden: {
    record: 'Registro delicado',
    appointment: 'Cita delicada',
    message: 'Mensaje delicado',
  },
  tapToOpen: 'Toque para abrir.',
  openSoon: 'Por favor, ábralo pronto.',
  hiddenCount: (n) => counted(n, 'dato delicado', 'datos delicados'),
  showHidden: 'Mostrar los datos delicados',
  hideAgain: 'Ocultar los datos delicados',
  labelsUnread:
    'No pudimos comprobar qué registros son delicados, así que también se ocultan algunos comunes.',
  health: 'Su salud',
  healthUnread: 'Su resumen no está disponible ahora.',
  seeRecords: 'Ver el resumen completo',
  recent: 'Actividad reciente',
  seeActivity: 'Ver toda la actividad',
  outage: 'Si la red no funciona',
  outageReads: (places, count) =>
    `${places} aún ${count === 1 ? 'puede leer el expediente que guarda' : 'pueden leer los expedientes que guardan'} de usted, para seguir con su atención. Verá cada una de esas lecturas en su actividad cuando vuelva la red.`,
  outageUnread: 'No pudimos consultar quién puede leer su expediente si la red no funciona.',
  contact: {
    title: 'Contacte con su hospital',
    lead: 'Aquí no puede escribir al equipo médico. En una emergencia, llame al número de emergencias de su zona.',
    call: (phone) => `Llamar al ${phone}`,
    website: 'Abrir su sitio web',
    none: 'No ha dado un número aquí. Use el que aparece en una carta del hospital, o pregunte en su recepción.',
    unread: 'No pudimos cargar su número. Use el que aparece en una carta del hospital.',
  },
  rule: {
    consent:
      'Un médico necesita su permiso para leer sus registros en Stele, también en su propio hospital, salvo en una emergencia.',
    forCare:
      'El personal de salud de cualquier hospital de esta red puede leer sus registros comunes para su atención, salvo que usted se niegue. Los registros delicados necesitan su permiso, salvo lo que usted permita para una emergencia.',
    forAll:
      'El personal y los sistemas de cualquier hospital de esta red pueden leer sus registros comunes por cualquier motivo que la red permita, salvo que usted se niegue. Los registros delicados necesitan su permiso, salvo lo que usted permita para una emergencia.',
    unread:
      'No pudimos comprobar si en esta red los médicos necesitan permiso para leer los registros comunes.',
    systems: 'Los sistemas de cada hospital sí pueden usar los registros que este guarda.',
  },
  changes: {
    title: 'Qué pasó',
    unread: 'No pudimos comprobar qué han cambiado aquí otras personas.',
  },
  event: {
    title: 'Acceso en una emergencia',
    happened: 'Qué pasó',
    none: 'No hubo ninguna emergencia en los últimos seis meses.',
    extended: 'Un profesional de la salud pidió el resto de los registros en una emergencia',
    read: 'Qué se leyó y por qué',
    noReads: 'No le corresponde ninguna lectura que usted pueda ver.',
    object: 'Si cree que no debió pasar',
    objectHint:
      'Ver esta página no aprueba nada. Un responsable de privacidad revisa cada emergencia. Cuéntele al responsable de privacidad del hospital lo que le preocupa.',
    choices: 'Opciones para una emergencia',
    unsaved: 'Este dispositivo no pudo anotar que usted ya vio esto, así que sigue en Inicio.',
  },
}
