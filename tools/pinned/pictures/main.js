// Reads a JSON object of pages keyed by name, and prints one HTML document. The URL fragment
// selects the page to draw.
const { text } = require('node:stream/consumers');
const esbuild = require('esbuild');

async function main() {
  const pages = await text(process.stdin);
  const { outputFiles } = await esbuild.build({
    entryPoints: [`${__dirname}/page.jsx`],
    nodePaths: [process.env.NODE_PATH],
    bundle: true,
    jsx: 'automatic',
    define: { 'process.env.NODE_ENV': '"production"', global: 'window' },
    external: ['monaco-editor', 'ol'], // No panel has an editor or a map.
    banner: { js: `const pages = ${pages};` },
    outdir: 'unused',
    write: false,
  });

  const url = (extension, type) => {
    const { contents } = outputFiles.find((file) => file.path.endsWith(extension));
    return `data:text/${type};charset=utf-8;base64,${Buffer.from(contents).toString('base64')}`;
  };
  process.stdout.write(`<!doctype html><link rel="stylesheet" href="${url('.css', 'css')}">
    <div id="page"></div><script src="${url('.js', 'javascript')}"></script>`);
}

main();
