/** The soak test, which checks that memory, threads and other resources do not grow while nodes are restarted. */
package org.hatask.campaign.soak;
