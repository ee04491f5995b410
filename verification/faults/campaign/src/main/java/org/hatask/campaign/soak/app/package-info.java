/** The application that the nodes of the soak test run. */
package org.hatask.campaign.soak.app;
