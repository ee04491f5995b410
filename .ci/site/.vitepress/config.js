import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import { checkAnchors, resolveLinks, sitePath } from './links.js';
import { checkSearch } from './search-check.js';
import { miniSearch } from './search.js';
import { sidebar } from './sidebar.js';

export default defineConfig({
  title: 'HA Task',
  description: 'Compute high availability for Spring Boot',
  base: process.env.SITE_BASE || '/',
  srcDir: 'pages',
  outDir: 'html',
  rewrites: sitePath,
  ignoreDeadLinks: 'localhostLinks',
  buildEnd: async site => {
    checkAnchors();
    await checkSearch(site);
  },

  // The pages are written for GitHub, so the syntax that VitePress and Vue add is turned off.
  markdown: {
    html: false,
    attrs: { disable: true },
    emoji: { shortcuts: {} },
    anchor: { slugify: heading => slug(heading) },
    languageAlias: { mysql: 'sql', pgsql: 'sql' },
    config: markdown => markdown.use(resolveLinks).use(escapeBraces).use(drawDiagrams),
  },

  themeConfig: {
    nav: [
      { text: 'All pages', link: '/docs/' },
      // With a target, the browser loads the Javadoc. The router of VitePress would report a missing page.
      { text: 'Javadoc', link: '/api/index.html', target: '_self' },
    ],
    sidebar: sidebar('docs/README.md'),
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true, miniSearch } },
  },
});

/** Prevents that Vue evaluates {{ }} in text and in inline code. VitePress already protects blocks of code. */
function escapeBraces({ renderer: { rules } }) {
  for (const type of ['text', 'code_inline']) {
    const render = rules[type];
    rules[type] = (...args) => render(...args).replaceAll('{', '&#123;');
  }
}

/** Replaces each block of Mermaid by the component that draws it. */
function drawDiagrams({ renderer: { rules }, utils }) {
  const renderCode = rules.fence;
  rules.fence = (tokens, index, ...rest) =>
    tokens[index].info === 'mermaid'
      ? `<MermaidDiagram source="${utils.escapeHtml(tokens[index].content)}" />`
      : renderCode(tokens, index, ...rest);
}
