import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import type { Language } from '../../../console/snippets/languages.ts'

/** Returns the command that runs the snippet with this index. */
type Commands = (index: number) => readonly [string, ...string[]]

/** Compiles the snippets together in the folder, and throws the compiler's complaints. The clients must be prepared. */
export function compile(language: Language, snippets: readonly string[], folder: string): Commands {
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    writeFileSync(join(folder, file), `${text}\n`)
  }
  const run = (command: string, ...args: string[]): string => {
    try {
      return execFileSync(command, args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' })
    } catch (error) {
      const { stdout, stderr } = error as { stdout: string; stderr: string }
      throw new Error(`${command} rejects the snippets:\n${stdout}${stderr}`, { cause: error })
    }
  }
  const client = resolve('clients', language)
  switch (language) {
    case 'curl':
      snippets.forEach((snippet, index) => write(`${index}.sh`, snippet))
      return (index) => ['sh', join(folder, `${index}.sh`)]

    case 'typescript': {
      run('npm', 'ci', '--prefix', client)
      run('npm', 'run', 'build', '--prefix', client)
      mkdirSync(join(folder, 'node_modules'))
      symlinkSync(client, join(folder, 'node_modules/synod-client'))
      symlinkSync(resolve('node_modules/@types'), join(folder, 'node_modules/@types'))
      snippets.forEach((snippet, index) => write(`${index}.mts`, snippet))
      const compilerOptions = { strict: true, module: 'nodenext', types: ['node'], skipLibCheck: true }
      write('tsconfig.json', JSON.stringify({ compilerOptions }))
      run(resolve('node_modules/.bin/tsc'))
      // Node 20 has the standard WebSocket only with this option.
      return (index) => ['node', '--experimental-websocket', join(folder, `${index}.mjs`)]
    }

    case 'python': {
      const python = join(client, '.cache/conformance/bin/python')
      snippets.forEach((snippet, index) => write(`s${index}.py`, snippet))
      cpSync(join(client, 'src/synod_client'), join(folder, 'synod_client'), { recursive: true })
      run(python, '-m', 'compileall', '-q', '.')
      return (index) => [python, '-u', join(folder, `s${index}.py`)]
    }

    // Linking is slow, so one program contains all snippets.
    case 'go': {
      const names = snippets.map((snippet, index) => {
        write(`s${index}/main.go`, snippet.replace('package main', `package s${index}`).replace('func main(', 'func Main('))
        return `s${index}`
      })
      const unformatted = run('gofmt', '-d', '.')
      if (unformatted !== '') throw new Error(unformatted)
      const imports = names.map((name) => `import "example/${name}"\n`).join('')
      const mains = names.map((name) => `"${name}": ${name}.Main`).join(', ')
      write('main.go', `package main\nimport "os"\n${imports}func main() { map[string]func(){${mains}}[os.Args[1]]() }`)
      write('go.mod', `module example\nrequire synod.dev/client v0.1.0\nreplace synod.dev/client => ${client}`)
      cpSync(join(client, 'go.sum'), join(folder, 'go.sum'))
      run('go', 'build', '-mod=mod', '-o', 'snippets')
      return (index) => [join(folder, 'snippets'), `s${index}`]
    }

    case 'java': {
      const libraries = readFileSync(join(client, 'target/classpath'), 'utf8').trim()
      const classPath = `${folder}:${client}/target/classes:${libraries}`
      snippets.forEach((snippet, index) => write(`s${index}/Main.java`, `package s${index};\n${snippet}`))
      run('javac', '-cp', classPath, ...snippets.map((_, index) => `s${index}/Main.java`))
      return (index) => ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', classPath, `s${index}.Main`]
    }
  }
}
