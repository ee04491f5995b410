import { readFileSync } from 'node:fs';
import path from 'node:path';
import { PAGES, targetOf } from './links.js';

/** Returns a group for each section of the index, with the pages that the section links. */
export function sidebar(index) {
  const sections = read(index).split(/^## /m).slice(1);
  return sections.map(section => {
    const [heading, ...lines] = section.split('\n');
    const items = [];
    for (const line of lines) {
      const parent = line.startsWith('  -') ? items.at(-1) : null;
      if (parent) parent.collapsed = true;
      (parent ? (parent.items ??= []) : items).push(...itemsOf(index, line));
    }
    // VitePress unfolds the groups that contain the current page.
    return { text: heading, collapsed: true, items };
  });
}

function* itemsOf(index, line) {
  for (const [, text, link] of line.matchAll(/\[([^\]]+)]\(([^)]+)\)/g)) {
    const target = targetOf(index, link);
    if (!target?.page) continue;
    // The text of a link can be a part of a sentence, such as "in Chinese", so a whole page is listed by its title.
    const title = target.anchor ? text : read(target.page).match(/^# (.+)/m)[1];
    yield { text: title.replaceAll('`', ''), link: target.address.replace(/(?<=\/)index\.md|\.md/, '') };
  }
}

function read(page) {
  return readFileSync(path.join(PAGES, page), 'utf8');
}
