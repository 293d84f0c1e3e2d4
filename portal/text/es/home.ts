import type * as en from '../home.ts'

export const text: typeof en.text = {
  title: 'Inicio',
  decisions: 'Necesita su atención',
  asks: (name) => `${name} pide ver sus registros`,
  notices: {
    emergency: 'Sus registros se abrieron en una emergencia',
    veto: 'Alguien pidió actuar en nombre de usted. Puede decir que no.',
    claim: 'Un hospital pregunta si un paciente nuevo es usted',
    yours: 'Esta cuenta ya es suya. Vea lo que se compartió por usted.',
    keys: 'Se quitó el acceso a un dispositivo. Revise lo que se hizo con él.',
    changed: 'Alguien que actúa en nombre de usted cambió lo que comparte',
    merged: 'Un hospital tiene noticias de un segundo expediente. Revise lo que comparte.',
    followUp: 'Su hospital está terminando un borrado anterior',
    erasure: 'Pronto se borrarán registros suyos',
    family: 'Alguien a quien usted cuida necesita su ayuda',
  },
  recalled: 'Uno de sus medicamentos fue retirado del mercado',
  noticesUnread: 'No pudimos consultar todos los avisos, como los de emergencias.',
  requestsUnread: (places) => `No pudimos consultar las solicitudes en ${places}.`,
  access: 'Quién puede ver sus registros',
  until: (day) => `hasta el ${day}`,
  blocked: 'pero las normas de la red no le permiten leer',
  noEnd: 'sin fecha de fin',
  seeSharing: 'Ver detalles',
  health: 'Su salud',
  healthUnread: 'Su resumen no está disponible ahora.',
  seeRecords: 'Ver el resumen completo',
  restUnread:
    'Parte de esta página no se cargó. Cárguela de nuevo, por si algo necesita su respuesta.',
  recent: 'Actividad reciente',
  seeActivity: 'Ver toda la actividad',
}
