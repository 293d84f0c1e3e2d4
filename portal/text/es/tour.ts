import type * as en from '../tour.ts'

export const text: typeof en.text = {
  name: 'Recorrido',
  title: 'Stele en cinco minutos',
  what: 'Con Stele, los hospitales comparten registros médicos con permiso del paciente. Cada permiso y cada lectura se anotan en un libro que llevan entre todos y que ninguno puede cambiar solo.',
  plan: 'Usted compartirá registros como Ana, los leerá como Dr Rao, encontrará esa lectura en el libro y detendrá uno de los servidores.',
  noCast:
    'El recorrido necesita a Ana y a Dr Rao, y esta red es demasiado pequeña para tener a ambos. “stele up” inicia una que los tiene.',
  begin: 'Empezar como Ana',
  heading: (at, count, title) => `Recorrido, ${at} de ${count}: ${title}`,
  leave: 'Salir',
  finish: 'Terminar el recorrido',
  goThere: 'Ir a la pantalla de este paso',
  continueAs: { ana: 'Seguir como Ana', rao: 'Seguir como Dr Rao' },
  partlyEnglish:
    'Las pantallas del personal están en parte en inglés. Fuera del recorrido solo se abren en inglés.',
  share: {
    title: 'Compartir',
    task: 'Usted es Ana, una paciente. Elija “Compartir mis registros”, escriba “Rao”, selecciónelo y deje las respuestas sugeridas.',
    done: 'El permiso de Ana está en el libro de la red, firmado con sus propias claves.',
    already: 'Ana ya comparte sus registros con Dr Rao, así que este paso está hecho.',
  },
  read: {
    title: 'Leer',
    task: 'Usted es Dr Rao, de otra clínica. Elija a Ana Silva y luego “Open”.',
    done: 'Este es el historial de Ana. La red comprobó su permiso y anotó la lectura antes de entregar las claves. Más abajo, sus dos hospitales difieren en una dosis.',
  },
  refused:
    'Las decisiones de Ana no permiten que Dr Rao lea esto. Como Ana, comparta otra vez con él o retire lo que se lo impide.',
  activity: {
    title: 'Ver quién leyó',
    task: 'Usted es Ana otra vez. Su actividad muestra cada lectura. Abra la más reciente de Dr Rao.',
  },
  block: {
    title: 'Ver el bloque',
    task: 'Ana ve quién leyó qué y para qué. Ahora elija “Abrir el bloque”, en “Comprobante”, al final de esta página.',
    done: 'Este bloque del libro contiene la lectura. Las instituciones lo firmaron y este navegador comprobó sus firmas.',
  },
  stop: {
    title: 'Detener un nodo',
    task: (name) =>
      `Cada institución tiene un servidor, su nodo. Detenga el de ${name}: ejecute esto en otra terminal del equipo donde funciona Stele. Al final podrá iniciarlo otra vez.`,
    isDown: (names) => `${names}: el nodo se detuvo. Véalo en la página de la red.`,
    done: (names) => `${names} no responde, y los demás nodos siguen funcionando.`,
    tooSmall:
      'Esta red necesita todos sus nodos, así que detener uno impediría leer. Los cuatro nodos de “stele up” soportan la pérdida de uno.',
    halted: 'Hay demasiados nodos detenidos y ya no se puede leer. Inicie uno otra vez.',
  },
  readAgain: 'Leer otra vez el historial',
  nodeDown: {
    title: 'Leer con un nodo detenido',
    task: 'Elija otra vez a Ana Silva y luego “Open”.',
    done: 'El historial se abrió con un nodo detenido. Aquí termina el recorrido.',
    allUp: 'Todos los nodos funcionan otra vez.',
  },
  restart: (name) =>
    `Este comando inicia otra vez el nodo de ${name}. Funciona hasta que pulse Ctrl-C.`,
  openNetwork: 'Abrir la página de la red',
  copy: 'Copiar',
  copied: 'Copiado',
}
